package journeytest

import (
	"maps"
	"slices"
	"strings"

	"sojourn/internal/textfile"
	"sojourn/internal/users/identity"
)

// defaultPassword is the password of all default users, and linkedSubject is the subject of the
// user "linked" at every identity provider.
const (
	defaultPassword = "Try-it-2468"
	linkedSubject   = "1001"
)

// User describes a test user of an interactive login.
type User struct {
	Name, Password, Email string
	// Features lists the user's devices and other differences from a user who has only a password.
	Features []string
}

// defaultUsers returns the test users of every interactive login. If providers is not empty, one
// user is linked to each of these identity providers.
func defaultUsers(providers []string) map[string]userSpec {
	users := map[string]userSpec{
		"plain":   {},
		"totp":    {"devices": {deviceApp}},
		"passkey": {"devices": {devicePasskey}},
		"push":    {"devices": {devicePhone}},
		"locked":  {"status": {"inactive"}},
	}
	var links textfile.StringList
	for _, provider := range providers {
		links = append(links, provider+"-"+linkedSubject)
		users["linked"] = userSpec{identity.AttributeLinks: links}
	}
	for name, spec := range users {
		spec["password"], spec["mail"] = textfile.StringList{defaultPassword}, textfile.StringList{name + "@example.com"}
	}
	return users
}

// addDefaultUsers adds the default users that the test file lacks, and describes all users.
func (t *Trial) addDefaultUsers() {
	providers := slices.Clone(t.file.providers)
	for _, j := range t.subject.Journeys {
		providers = append(providers, sortedKeys(j.Providers)...)
	}
	slices.Sort(providers)
	t.newUsers = defaultUsers(slices.Compact(providers))
	for name, spec := range t.file.users {
		delete(t.newUsers, identity.Key(name))
		if spec.owns(devicePasskey) { // the sandbox has only one passkey
			delete(t.newUsers, "passkey")
		}
	}
	all := maps.Clone(t.newUsers)
	maps.Copy(all, t.file.users)
	t.file.users = all
	for _, name := range sortedKeys(all) {
		spec := all[name]
		t.Users = append(t.Users, User{name, strings.Join(spec["password"], ","), strings.Join(spec["mail"], ","), spec.listFeatures()})
	}
	slices.SortStableFunc(t.Users, func(a, b User) int { return len(a.Features) - len(b.Features) })
}

func (u userSpec) listFeatures() (features []string) {
	for _, f := range []struct {
		text    string
		applies bool
	}{
		{"authenticator app", u.owns(deviceApp)},
		{"passkey", u.owns(devicePasskey)},
		{"phone for push approval", u.owns(devicePhone)},
		{"identity provider account", len(u[identity.AttributeLinks]) > 0},
		{"locked", strings.EqualFold(strings.Join(u["status"], ","), string(identity.Inactive))},
	} {
		if f.applies {
			features = append(features, f.text)
		}
	}
	return features
}
