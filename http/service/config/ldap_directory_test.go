package config_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/ldap"
)

func TestStoredDirectoryHasEveryKeyOfTheFile(t *testing.T) {
	var inFile, stored []string
	withoutFiles := strings.NewReplacer("caFile", "caCertificate", "passwordFile", "password")
	for f := range reflect.TypeFor[ldap.Settings]().Fields() {
		inFile = append(inFile, withoutFiles.Replace(f.Tag.Get("yaml")))
	}
	for f := range reflect.TypeFor[wire.LDAPDirectory]().Fields() {
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		stored = append(stored, key)
		if config.Kinds().Of(realm.KindLDAPDirectory).Form.Shape().Fields[key] == nil {
			t.Errorf("the form lacks %s", key)
		}
	}
	stored = append(stored, "realm")
	slices.Sort(inFile)
	slices.Sort(stored)
	if !slices.Equal(inFile, stored) {
		t.Errorf("the file has %q, and the document %q", inFile, stored)
	}
}
