package attacker

import (
	"path"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/builtin/builtintest"
)

// userSource specifies where a realm's users are stored.
type userSource string

const (
	embedded userSource = "embedded"
	// writableLDAP lets the server write authenticators. readOnlyLDAP lets it only read them, so it
	// stores changes itself.
	writableLDAP    userSource = "LDAP"
	readOnlyLDAP    userSource = "read-only LDAP"
	activeDirectory userSource = "Active Directory"
)

// The releases whose built-in journeys are tested.
const (
	currentRelease  = "current"
	previousRelease = "0.3.0"
)

// realmConfig describes a realm of the test server.
type realmConfig struct {
	name, release, journeyStore string
	users                       userSource
	clientSideSessions, lockout bool
}

var realms = []realmConfig{
	{name: "/", release: currentRelease, users: embedded, journeyStore: "In-Memory", lockout: true},
	{name: "/a", release: previousRelease, users: embedded, journeyStore: "CTS"},
	{name: "/a/b", release: currentRelease, users: embedded, journeyStore: "JWT", clientSideSessions: true},
	{name: "/c", release: previousRelease, users: embedded, journeyStore: "In-Memory", clientSideSessions: true, lockout: true},
	{name: "/d", release: currentRelease, users: writableLDAP, journeyStore: "CTS"},
	{name: "/e", release: previousRelease, users: writableLDAP, journeyStore: "JWT", clientSideSessions: true, lockout: true},
	{name: "/f", release: currentRelease, users: readOnlyLDAP, journeyStore: "In-Memory"},
}

// Groups. Members of the last two have a role.
const (
	staffGroup  = "staff"
	readerGroup = "auditors"
	adminGroup  = "admins"
)

const (
	providerName = "idp"
	// lockoutLimit is the number of wrong guesses that lock an authenticator in a realm with account
	// lockout. defaultCodeLimit applies to one-time codes in other realms.
	lockoutLimit     = 5
	defaultCodeLimit = 10
)

// realm is a realm that is set up.
type realm struct {
	realmConfig

	store userStore
	// journeys lists the built-in journeys that a client can start.
	journeys []string
}

// urlPath returns the realm's part of REST and OAuth URLs.
func (r realmConfig) urlPath() string {
	return "/realms/root" + strings.ReplaceAll(strings.TrimSuffix(r.name, "/"), "/", "/realms/")
}

func (s *server) createRealm(t *testing.T, c realmConfig) *realm {
	t.Helper()
	ctx := t.Context()
	r := &realm{realmConfig: c, store: embeddedStore{s.operator, c.name}}
	switch c.users {
	case embedded:
	case writableLDAP:
		r.store = s.directory.createStore(t, c)
	case readOnlyLDAP:
		r.store = recordStore{embeddedStore{s.operator, c.name}, s.directory.createStore(t, c)}
	case activeDirectory:
		r.store = recordStore{embeddedStore{s.operator, c.name}, &domainStore{domain: s.domain}}
	}
	if c.name != "/" {
		must(t, s.operator.CreateRealm(ctx, path.Dir(c.name), path.Base(c.name)))
	}
	must(t, s.operator.PutSettings(ctx, c.name, "authentication", encodeJSON(object{
		"trees":   object{"authenticationSessionsStateManagement": c.journeyStore},
		"general": object{"statelessSessionsEnabled": c.clientSideSessions},
		"accountlockout": object{
			"loginFailureLockoutMode": c.lockout, "loginFailureCount": lockoutLimit, "loginFailureDuration": 3600, "lockoutDuration": 60,
		},
	})))
	must(t, s.operator.PutSettings(ctx, c.name, "sojourn", encodeJSON(object{
		"mfa":     object{"mode": "builtIn"}, // the weaker mode, which upgraded realms have
		"account": object{"attributes": []string{"mail"}},
		"roles":   object{"readers": []string{readerGroup}, "administrators": []string{adminGroup}},
	})))
	must(t, s.operator.PutWebhook(ctx, c.name, "push", encodeJSON(object{
		"url": s.push.url, "headers": object{"Content-Type": "application/json"}, "body": `{"user":"${user}","id":"${id}","message":"${message}"}`,
	})))
	_, err := s.operator.PutIdentityProvider(ctx, c.name, "oidcConfig", providerName, encodeJSON(object{"clientId": providerClient, "issuer": s.issuer, "syncGroups": true}))
	must(t, err)
	s.createClients(t, c.name)
	for _, j := range loadJourneys(t, c.release) {
		text, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
		must(t, err)
		_, err = s.operator.PutJourney(ctx, c.name, j.Tree.Name, text, false)
		must(t, err)
		if !j.Tree.InnerOnly {
			r.journeys = append(r.journeys, j.Tree.Name)
		}
	}
	return r
}

func loadJourneys(t *testing.T, release string) []tree.Journey {
	t.Helper()
	if release != currentRelease {
		return builtintest.LoadJourneys(t, release).Journeys
	}
	all, err := builtin.LoadAllJourneys()
	must(t, err)
	return all.Journeys
}
