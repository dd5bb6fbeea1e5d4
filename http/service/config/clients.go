package config

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"sojourn/actors/node"
	"sojourn/cluster/placement"
	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

var clientSettings = sync.OnceValue(settings.ClientReference) //nolint:gochecknoglobals // read-only

const (
	groupClientCore = "coreOAuth2ClientConfig"
	// A client's secret is stored under PingAM's name, and has a plain one in YAML.
	storedSecretKey = "userpassword"
	shortSecretKey  = "secret"
)

func prepareClient(d Draft) (json.RawMessage, error) { return PrepareClient(d, time.Time{}) }

// PrepareClient is the Kind.Prepare of OAuth clients. If the draft changes the secret, the old one stays valid
// until oldSecretExpiry. Only the secret's hash is stored, so a placeholder in it is resolved now.
func PrepareClient(d Draft, oldSecretExpiry time.Time) (json.RawMessage, error) {
	fields := DecodeObject(d.Body)
	if err := checkOwnSettings(clientSettings(), fields, DecodeObject(d.Stored)); err != nil {
		return nil, err
	}
	core, _ := fields[groupClientCore].(Object)
	if secret := EncodeValue(Object{storedSecretKey: core[storedSecretKey]}); node.HasPlaceholder(string(secret)) {
		core[storedSecretKey] = DecodeObject(node.ResolveDocument(secret, d.LookupPlaceholder))[storedSecretKey]
		d.Body = EncodeValue(fields)
	}
	if secret, _ := core[storedSecretKey].(string); secret != "" && len(secret) < realm.MinStrongSecretBytes {
		d.Warn(fmt.Sprintf("its secret is short: use at least %d random characters", realm.MinStrongSecretBytes))
	}
	w := settings.ClientWrite{Previous: d.Stored, OldSecretExpiry: oldSecretExpiry, NewID: uuid.New(), Now: d.Now}
	_, _ = rand.Read(w.Salt[:]) // crypto/rand.Read never fails
	body, err := settings.PrepareClientForStorage(d.ID, d.Body, w)
	if err != nil || string(body) == string(d.Stored) {
		return body, err
	}
	c, ineffective, _ := settings.InspectStoredClient(d.ID, body) // it has just been validated
	if c.PasswordGrant && !d.Supports(placement.FeaturePasswordGrant) {
		return nil, &service.ConflictError{Reason: "The password grant cannot be turned on yet, because members of release " + placement.PreviousRelease + " would refuse it: finish the upgrade first"}
	}
	for _, setting := range ineffective {
		d.Warn(setting.String())
	}
	for _, uri := range slices.Concat(c.RedirectURIs, c.PostLogoutRedirectURIs) {
		if strings.Contains(uri, "*") { // exports from PingAM have such URIs
			d.Warn(fmt.Sprintf("the redirect URI %.200q matches only itself, because wildcards are not supported", uri))
		}
	}
	if !c.Public && c.Secret == "" && c.KeySet == "" && c.JWKSURL == "" {
		d.Warn(`it has no secret: set one, or run "sojourn clients rotate-secret"`)
	}
	return body, nil
}

func minimizeClient(d realm.Document, _ Bodies) json.RawMessage {
	shorten := func(isRedundant func(settings.Setting) bool) json.RawMessage {
		return EncodeValue(selectSettings(DecodeObject(d.Body), clientSettings(), isRedundant))
	}
	short := shorten(func(settings.Setting) bool { return true })
	long := shorten(func(s settings.Setting) bool { return s.Ignored })
	return shorterIfSame(short, long, func(body json.RawMessage) (json.RawMessage, error) { return settings.RenderClient(d.ID, body, false) })
}

// redactClient never reveals the secret, of which only a hash is stored.
func redactClient(body []byte, _ *node.Registry, _ bool) (_ json.RawMessage, secrets []string) {
	fields := DecodeObject(body)
	for _, s := range clientSettings() {
		group := groupOf(fields, s)
		if s.Name() == storedSecretKey && group[storedSecretKey] != nil {
			secrets = append(secrets, shortSecretKey)
		}
		if s.Secret {
			delete(group, s.Name())
		}
	}
	return EncodeValue(fields), secrets
}

// clientForm omits PingAM's groups in YAML, because no two attributes of a client have the same name.
func clientForm() Form {
	return Form{
		Section: "application", Suffix: ".oauth2.app.json", Key: "clients",
		Render: func(d realm.Document) (json.RawMessage, error) { return settings.RenderClient(d.ID, d.Body, false) },
		Shape: func() *Shape {
			shape := newShape(nil)
			for _, s := range clientSettings() {
				shape.Fields[s.Name()] = settingShape(s)
			}
			shape.Fields[shortSecretKey] = shape.Fields[storedSecretKey]
			delete(shape.Fields, storedSecretKey)
			return shape
		},
		Shorten: func(id string, body Object) (string, Object) {
			entry := Object{}
			for _, s := range clientSettings() {
				if value := groupOf(body, s)[s.Name()]; value != nil {
					entry[s.Name()] = value
				}
			}
			return id, entry
		},
		Expand: func(id string, entry Object) (string, Object) {
			renameField(entry, shortSecretKey, storedSecretKey)
			body := Object{}
			for name, value := range entry {
				if i := slices.IndexFunc(clientSettings(), func(s settings.Setting) bool { return s.Name() == name }); i >= 0 {
					setSetting(body, clientSettings()[i], value)
				}
			}
			return id, body
		},
	}
}
