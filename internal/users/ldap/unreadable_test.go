package ldap

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const (
	// allowlistACL lets the service account read only the attributes of a profile.
	allowlistACL = `
access to attrs=userPassword by anonymous auth
access to attrs=entry,objectClass,uid,cn,sn,mail by users read
access to * by * none`
	// hideSchema hides the root DSE and the subschema entry.
	hideSchema = `
access to dn.base="" by * none
access to dn.base="cn=Subschema" by * none
`
)

// describeApps returns how a user's authenticator apps appear to a journey.
func describeApps(who identity.Identity) string {
	switch {
	case len(who.Attributes[oath]) == 0:
		return "none"
	case len(factor.Devices(who, factor.OATH)) == 0:
		return "unreadable"
	}
	return "enrolled"
}

// In each case demo has an authenticator app, if the schema allows it, and scarter has none.
func TestHiddenAuthenticatorsDoNotLookAbsent(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts several servers")
	schema := defineAttributes(oath, "kbaInfo")
	for name, tc := range map[string]struct {
		global, acl   string
		ignored       []string
		demo, scarter string
		unreadable    []string
	}{
		"read access":                  {schema, "", nil, "enrolled", "none", nil},
		"read access, schema hidden":   {schema + hideSchema, "", nil, "enrolled", "none", nil},
		"no access":                    {schema, "access to attrs=oathDeviceProfiles by * none", nil, "unreadable", "unreadable", []string{oath}},
		"search access only":           {schema, "access to attrs=oathDeviceProfiles by * search", nil, "unreadable", "none", []string{oath}},
		"hidden for one entry":         {schema, "access to filter=(uid=demo) attrs=oathDeviceProfiles by * none", nil, "unreadable", "none", []string{oath}},
		"another attribute hidden":     {schema, "access to attrs=kbaInfo by * none", nil, "enrolled", "none", []string{"kbaInfo"}},
		"allowlist":                    {schema, allowlistACL, nil, "unreadable", "unreadable", []string{oath, "kbaInfo"}},
		"allowlist, schema hidden":     {schema + hideSchema, allowlistACL, nil, "unreadable", "unreadable", []string{oath, "kbaInfo"}},
		"allowlist, ignored":           {schema, allowlistACL, []string{oath, "kbaInfo"}, "none", "none", nil},
		"undefined":                    {"", "", nil, "none", "none", nil},
		"undefined, allowlist":         {"", allowlistACL, nil, "none", "none", nil},
		"undefined, everything hidden": {hideSchema, allowlistACL, nil, "none", "none", nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := startSlapdWith(t, tc.global, tc.acl)
			if strings.Contains(tc.global, oath) {
				s.addAttributes("demo", map[string]string{oath: device})
			}
			var log bytes.Buffer
			c := s.config()
			c.IgnoredAttributes, c.Log = tc.ignored, slog.New(slog.NewTextHandler(&log, nil))
			d := open(t, c)
			for user, want := range map[string]string{"demo": tc.demo, "scarter": tc.scarter} {
				for method, who := range readEveryWay(t, d, user) {
					if got := describeApps(who); got != want {
						t.Errorf("%s of %s: %s, want %s", method, user, got, want)
					}
				}
			}
			access, err := d.CheckAccess(t.Context(), realm.Root)
			if err != nil || !access.SchemaKnown || !slices.Equal(access.Unreadable, tc.unreadable) {
				t.Errorf("CheckAccess = %+v, %v", access, err)
			}
			if strings.Count(log.String(), "\n") != min(len(tc.unreadable), 1) || !strings.Contains(log.String(), strings.Join(tc.unreadable, ",")) {
				t.Errorf("want one warning about %q, got: %s", tc.unreadable, &log)
			}
		})
	}
}

// readEveryWay returns a user as each method of the repository reads it.
func readEveryWay(t *testing.T, d *Repository, user string) map[string]identity.Identity {
	t.Helper()
	verdict, authenticated, loginErr := d.Authenticate(t.Context(), realm.Root, user, testPassword, identity.Guess{})
	searched, searchErr := d.Search(t.Context(), realm.Root, "uid", user)
	all, listErr := d.Users(t.Context(), realm.Root, filter.Constant(true), "", 100)
	if err := errors.Join(loginErr, searchErr, listErr); err != nil || verdict != identity.Match {
		t.Fatalf("%s: verdict %d, %v", user, verdict, err)
	}
	listed := all[slices.IndexFunc(all, func(who identity.Identity) bool { return who.Name == user })]
	return map[string]identity.Identity{"Lookup": lookUp(t, d, user), "Authenticate": authenticated, "Search": searched, "Users": listed}
}

func TestUnreadableAttributeIsNotOverwritten(t *testing.T) {
	s := startSlapdWith(t, defineAttributes(oath), "access to attrs=oathDeviceProfiles by * =w")
	s.addAttributes("demo", map[string]string{oath: device})
	c := s.config()
	c.Writable = []string{oath}
	_, err := open(t, c).Update(t.Context(), realm.Root, "demo", identity.SetAttributes{Attributes: map[string][]string{oath: {`{"uuid":"2"}`}}})
	if !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("Update: %v", err)
	}
}

func TestCheckAccessReportsReadOnlyAuthenticators(t *testing.T) {
	c := startSlapdWith(t, defineAttributes(oath, "pushDeviceProfiles"), "").config()
	c.Writable = []string{"pushdeviceprofiles"}
	access, err := open(t, c).CheckAccess(t.Context(), realm.Root)
	if err != nil || !slices.Equal(access.ReadOnly, []string{oath}) || access.Users == 0 || access.WithoutID != 0 {
		t.Errorf("CheckAccess = %+v, %v", access, err)
	}
}

// Users can still log in if the server hides its schema and refuses every Compare request.
func TestUnknownSchemaKeepsWorking(t *testing.T) {
	c := silentConfig(t, startScriptedServer(t, 0, "", map[string]string{"uid": "demo"}))
	c.Timeout = 5 * time.Second
	d := open(t, c)
	if who := lookUp(t, d, "demo"); describeApps(who) != "none" {
		t.Errorf("attributes: %q", who.Attributes)
	}
	if access, err := d.CheckAccess(t.Context(), realm.Root); err != nil || access.SchemaKnown {
		t.Errorf("CheckAccess = %+v, %v", access, err)
	}
}

// countingConn counts LDAP requests, each of which is one write.
type countingConn struct {
	net.Conn

	requests *atomic.Int32
}

func (c countingConn) Write(p []byte) (int, error) {
	c.requests.Add(1)
	return c.Conn.Write(p)
}

func TestRequestsPerLogin(t *testing.T) {
	for schema, want := range map[string]int32{"": 2, defineAttributes(authenticatorAttributes()...): 3} {
		var requests atomic.Int32
		c := startSlapdWith(t, schema, "").config()
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			raw, err := new(net.Dialer).DialContext(ctx, network, address)
			return countingConn{raw, &requests}, err
		}
		d := open(t, c)
		lookUp(t, d, "demo") // connects and reads the schema
		for _, user := range []string{"demo", "nobody"} {
			requests.Store(0)
			if _, _, err := d.Authenticate(t.Context(), realm.Root, user, "wrong", identity.Guess{}); err != nil || requests.Load() != want {
				t.Errorf("a login of %s took %d requests, want %d; %v", user, requests.Load(), want, err)
			}
		}
	}
}
