package ldap

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const testPassword identity.Secret = "correct horse"

func TestAuthenticate(t *testing.T) { testAuthenticate(t, startSlapd(t)) }

func testAuthenticate(t *testing.T, s testServer) {
	d := open(t, s.config())
	for name, tc := range map[string]struct {
		user     string
		password identity.Secret
		want     identity.Verdict
		who      string
	}{
		"right":                     {"demo", testPassword, identity.Match, "demo"},
		"other case":                {"bjensen", testPassword, identity.Match, "BJensen"},
		"spaces around":             {" demo ", testPassword, identity.Match, "demo"},
		"by mail":                   {"demo@example.com", testPassword, identity.Match, "demo"},
		"pasted with a mark":        {"\u200bdemo\u00ad", testPassword, identity.Match, "demo"},
		"comma in the name":         {"smith, jo", testPassword, identity.Match, "Smith, Jo"},
		"comma, wrong":              {"smith, jo", "wrong", identity.Mismatch, "Smith, Jo"},
		"backslash in the name":     {`corp\jo+#"<>;=`, testPassword, identity.Match, `corp\jo+#"<>;=`},
		"star in the name":          {"star*", testPassword, identity.Match, "star*"},
		"slash in the name":         {"jo/smith", testPassword, identity.Match, "jo/smith"},
		"wrong":                     {"demo", "wrong", identity.Mismatch, "demo"},
		"unknown":                   {"nobody", testPassword, identity.Unknown, ""},
		"mail of two":               {"shared@example.com", testPassword, identity.Unknown, ""},
		"empty password":            {"demo", "", identity.Mismatch, "demo"},
		"empty password, unknown":   {"nobody", "", identity.Unknown, ""},
		"endless password":          {"demo", identity.Secret(strings.Repeat("x", 1<<20)), identity.Mismatch, "demo"},
		"zero byte":                 {"demo", "correct horse\x00", identity.Mismatch, "demo"},
		"inactive, right":           {"inactive", testPassword, identity.Locked, "inactive"},
		"inactive, wrong":           {"inactive", "wrong", identity.Locked, "inactive"},
		"inactive, empty password":  {"inactive", "", identity.Locked, "inactive"},
		"nsAccountLock":             {"nslocked", testPassword, identity.Locked, "nslocked"},
		"expired, right":            {"expired", testPassword, identity.Expired, "expired"},
		"expired, wrong":            {"expired", "wrong", identity.Mismatch, "expired"},
		"must change":               {"reset", testPassword, identity.Expired, "reset"},
		"no password":               {"nopassword", testPassword, identity.Mismatch, "nopassword"},
		"no name":                   {"", testPassword, identity.Unknown, ""},
		"endless name":              {strings.Repeat("x", 1<<20), testPassword, identity.Unknown, ""},
		"wildcard":                  {"*", testPassword, identity.Unknown, ""},
		"wildcard behind":           {"dem*", testPassword, identity.Unknown, ""},
		"filter after the name":     {"nobody)(uid=demo", testPassword, identity.Unknown, ""},
		"filter closed":             {"nobody))(|(uid=demo", testPassword, identity.Unknown, ""},
		"escape in the name":        {`d\65mo`, testPassword, identity.Unknown, ""},
		"zero byte in the name":     {"demo\x00", testPassword, identity.Unknown, ""},
		"DN for a name":             {"uid=demo,ou=people,dc=example,dc=com", testPassword, identity.Unknown, ""},
		"bytes that are not UTF-8":  {"de\xffmo", testPassword, identity.Unknown, ""},
		"letters beyond the filter": {"dému", testPassword, identity.Unknown, ""},
	} {
		t.Run(name, func(t *testing.T) {
			verdict, who, err := d.Authenticate(t.Context(), "/alpha", tc.user, tc.password, identity.Guess{})
			if err != nil || verdict != tc.want || who.Name != tc.who {
				t.Fatalf("verdict %d of %q, %v; want %d of %q", verdict, who.Name, err, tc.want, tc.who)
			}
		})
	}
	if m := d.Metrics(); m.Ambiguous != 1 || m.Busy != 0 || m.Failed != 0 {
		t.Errorf("metrics %+v", m)
	}
}

// TestLockout checks that the LDAP server's own lockout is reported, and that the account can be unlocked.
func TestLockout(t *testing.T) {
	s := startSlapd(t)
	d := open(t, s.config())
	check := func(password identity.Secret, want identity.Verdict) {
		t.Helper()
		if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "guessed", password, identity.Guess{}); err != nil || verdict != want {
			t.Fatalf("verdict %d, %v; want %d", verdict, err, want)
		}
	}
	check(testPassword, identity.Match)
	for range 3 {
		check("wrong", identity.Mismatch)
	}
	check(testPassword, identity.Locked)
	check("wrong", identity.Locked)
	who, err := d.Lookup(t.Context(), realm.Root, "guessed")
	if err != nil || !who.Locked(time.Now()) || who.Locked(time.Now().Add(11*time.Minute)) || who.Status != identity.Active {
		t.Fatalf("locked account: %+v, %v", who, err)
	}
	if _, err := d.Update(t.Context(), realm.Root, "guessed", identity.SetStatus{Status: identity.Active}); !errors.Is(err, identity.ErrReadOnly) {
		t.Fatalf("unlock without a writable attribute: got %v, want ErrReadOnly", err)
	}
	c := s.config()
	c.Writable = []string{"pwdAccountLockedTime"}
	admin := c
	admin.BindDN, admin.BindPassword = "cn=root,dc=example,dc=com", s.password("rootpassword")
	s.write("rootpassword", "rootsecret")
	who, err = open(t, admin).Update(t.Context(), realm.Root, "guessed", identity.SetStatus{Status: identity.Active})
	if err != nil || who.Locked(time.Now()) {
		t.Fatalf("unlocked account: %+v, %v", who, err)
	}
	check(testPassword, identity.Match)
}

func TestLookup(t *testing.T) { testLookup(t, startSlapd(t)) }

func testLookup(t *testing.T, s testServer) {
	d := open(t, s.config())
	who, err := d.Lookup(t.Context(), "/alpha", "DEMO")
	want := identity.Identity{
		Realm: "/alpha", Name: "demo", Status: identity.Active, InDirectory: true, Directory: identity.DirectoryState{PasswordReadOnly: true},
		Attributes: map[string][]string{
			"uid": {"demo"}, "cn": {"Demo", "D. User"}, "sn": {"User"}, "mail": {"demo@example.com"},
			"entryUUID": {demoID},
		},
	}
	if err != nil || !reflect.DeepEqual(who, want) {
		t.Fatalf("Lookup = %+v, %v", who, err)
	}
	for name, tc := range map[string]struct {
		attribute, value string
		who              string
		err              error
	}{
		"one":                {"sn", "jensen", "BJensen", nil},
		"none":               {"sn", "nobody", "", identity.ErrNotFound},
		"several":            {"sn", "User", "", identity.ErrAmbiguous},
		"wildcard":           {"sn", "Jens*", "", identity.ErrNotFound},
		"empty":              {"sn", "", "", identity.ErrNotFound},
		"injected attribute": {"sn=x)(uid", "demo", "", identity.ErrNotFound},
		"password":           {"userPassword", string(testPassword), "", identity.ErrNotFound},
		"password otherwise": {"USERPASSWORD", string(testPassword), "", identity.ErrNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			who, err := d.Search(t.Context(), realm.Root, tc.attribute, tc.value)
			if who.Name != tc.who || !errors.Is(err, tc.err) {
				t.Fatalf("Search = %q, %v; want %q, %v", who.Name, err, tc.who, tc.err)
			}
		})
	}
	t.Run("all attributes but the password", func(t *testing.T) {
		c := s.config()
		c.Attributes = []string{"*"}
		c.BindDN = "cn=root,dc=example,dc=com"
		c.BindPassword = func() (string, error) { return "rootsecret", nil }
		who, err := open(t, c).Lookup(t.Context(), realm.Root, "demo")
		if err != nil || len(who.Attributes["objectClass"]) == 0 || len(who.Attributes["userPassword"]) != 0 {
			t.Fatalf("Lookup = %+v, %v", who, err)
		}
	})
	t.Run("name that cannot be one", func(t *testing.T) {
		who, err := d.Search(t.Context(), realm.Root, "cn", "Tab")
		if err == nil || errors.Is(err, identity.ErrName) || errors.Is(err, identity.ErrNotFound) || strings.Contains(err.Error(), "dc=") {
			t.Fatalf("Search = %+v, %v", who, err)
		}
	})
}

func TestUpdate(t *testing.T) {
	s := startSlapd(t)
	readOnly := open(t, s.config())
	c := s.config()
	c.Writable = []string{"inetUserStatus", "mail", "telephoneNumber", "cn", "employeeNumber", "userPassword"}
	d := open(t, c)
	set := func(name string, values ...string) identity.Change {
		return identity.SetAttributes{Attributes: map[string][]string{name: values}}
	}

	for name, tc := range map[string]struct {
		d      *Repository
		user   string
		change identity.Change
		err    error
	}{
		"status":                       {readOnly, "demo", identity.SetStatus{Status: identity.Inactive}, identity.ErrReadOnly},
		"attribute":                    {readOnly, "demo", set("mail", "x@example.com"), identity.ErrReadOnly},
		"login count":                  {d, "demo", identity.CountLogin{}, identity.ErrReadOnly},
		"failure":                      {d, "demo", identity.CountFailure{At: time.Now(), Policy: realm.DefaultSettings().Lockout}, identity.ErrReadOnly},
		"retries":                      {d, "demo", identity.SetRetries{Node: "n", Count: 1}, identity.ErrReadOnly},
		"hash":                         {d, "demo", identity.SetPassword{Hash: "x"}, identity.ErrReadOnly},
		"password as an attribute":     {d, "demo", set("userPassword", "x"), identity.ErrReadOnly},
		"attribute that is not listed": {d, "demo", set("sn", "x"), identity.ErrReadOnly},
		"right that the service lacks": {d, "demo", set("cn", "x"), identity.ErrReadOnly},
		"unknown user":                 {d, "nobody", set("mail", "x"), identity.ErrNotFound},
		"nothing to clear":             {readOnly, "demo", identity.ClearFailures{}, nil},
		"active already":               {readOnly, "demo", identity.SetStatus{Status: identity.Active}, nil},
		"no retries to remove":         {readOnly, "demo", identity.ReplaceHash{From: "a", To: "b"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			before, _ := d.Lookup(t.Context(), realm.Root, tc.user)
			if _, err := tc.d.Update(t.Context(), realm.Root, tc.user, tc.change); !errors.Is(err, tc.err) {
				t.Fatalf("Update: %v, want %v", err, tc.err)
			}
			if after, _ := d.Lookup(t.Context(), realm.Root, tc.user); !reflect.DeepEqual(before, after) {
				t.Fatalf("changed from %+v to %+v", before, after)
			}
		})
	}
	t.Run("attributes are written and removed", func(t *testing.T) {
		who, err := d.Update(t.Context(), realm.Root, "demo", set("telephoneNumber", "+1 555", "+1 556"))
		if err != nil || !slices.Equal(who.Attributes["telephoneNumber"], []string{"+1 555", "+1 556"}) {
			t.Fatalf("Update = %+v, %v", who, err)
		}
		who, err = d.Update(t.Context(), realm.Root, "demo", set("telephoneNumber"))
		if err != nil || len(who.Attributes["telephoneNumber"]) != 0 {
			t.Fatalf("Update = %+v, %v", who, err)
		}
	})
	t.Run("of several who have seen the same one is first", func(t *testing.T) {
		now := time.Now()
		seen, err := d.Update(t.Context(), realm.Root, "demo", set("telephoneNumber", "+1 555", "+1 556"))
		if err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup
		var first atomic.Int32
		for i := range 8 {
			all.Go(func() {
				_, err := d.Update(t.Context(), realm.Root, "demo", identity.CompareAndSet{
					Fingerprint: seen.Fingerprint(now), At: now, Attributes: map[string][]string{"telephoneNumber": {"+1 556", fmt.Sprint("+1 60", i)}},
				})
				if err == nil {
					first.Add(1)
				} else if !errors.Is(err, realm.ErrConflict) {
					t.Error(err)
				}
			})
		}
		all.Wait()
		who, err := d.Lookup(t.Context(), realm.Root, "demo")
		if left := who.Attributes["telephoneNumber"]; err != nil || first.Load() != 1 || len(left) != 2 || slices.Contains(left, "+1 555") {
			t.Errorf("%d concurrent updates succeeded and left %q, %v; want exactly one", first.Load(), left, err)
		}
	})
	s.write("rootpassword", "rootsecret")
	for _, attribute := range []string{"inetUserStatus", "nsAccountLock", "pwdAccountLockedTime"} {
		t.Run("closed by "+attribute, func(t *testing.T) {
			c := s.config()
			c.BindDN, c.BindPassword, c.Writable = "cn=root,dc=example,dc=com", s.password("rootpassword"), []string{attribute}
			d := open(t, c)
			for _, tc := range []struct {
				status  identity.Status
				verdict identity.Verdict
			}{{identity.Inactive, identity.Locked}, {identity.Active, identity.Match}} {
				who, err := d.Update(t.Context(), realm.Root, "demo", identity.SetStatus{Status: tc.status})
				if err != nil || who.Status != tc.status {
					t.Fatalf("Update = %+v, %v", who, err)
				}
				if verdict, _, err := d.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{}); err != nil || verdict != tc.verdict {
					t.Fatalf("%s: verdict %d, %v", tc.status, verdict, err)
				}
			}
		})
	}
	t.Run("what the schema forbids is no outage", func(t *testing.T) {
		_, err := d.Update(t.Context(), realm.Root, "demo", set("employeeNumber", "1", "2"))
		if err == nil || errors.Is(err, identity.ErrUnavailable) || errors.Is(err, identity.ErrReadOnly) {
			t.Fatalf("Update: %v", err)
		}
	})
}

// Users are listed in name order, one page at a time. The filter is passed to the LDAP server, so that it returns
// only users who may match.
func TestUsers(t *testing.T) { testUsers(t, startSlapd(t)) }

func testUsers(t *testing.T, s testServer) {
	d := open(t, s.config())
	all, err := d.Users(t.Context(), "/alpha", filter.Constant(true), "", 1000)
	if err != nil || len(all) < 10 || !slices.IsSortedFunc(all, func(a, b identity.Identity) int { return strings.Compare(identity.Key(a.Name), identity.Key(b.Name)) }) {
		t.Fatalf("%d users, %v", len(all), err)
	}
	var paged []identity.Identity
	for after := ""; ; after = paged[len(paged)-1].Name {
		page, err := d.Users(t.Context(), "/alpha", filter.Constant(true), after, 4)
		if err != nil {
			t.Fatal(err)
		}
		if paged = append(paged, page...); len(page) < 4 {
			break
		}
	}
	if !reflect.DeepEqual(all, paged) {
		t.Errorf("listing in pages gives %v, listing at once gives %v", paged, all)
	}
	for text, want := range map[string]string{
		`uid eq "DEMO"`: "demo", `_id sw "sca" or username eq "bjensen"`: "BJensen scarter", `uid co "*"`: "star*", `uid eq "x)(uid=*"`: "", `!(uid eq "demo") and uid sw "de"`: "demo",
		`mail co "" and uid co "emo" and true and employeeNumber lt 3`: "demo",
	} {
		f, err := filter.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		found, err := d.Users(t.Context(), "/alpha", f, "", 100)
		var names []string
		for _, who := range found {
			names = append(names, who.Name)
		}
		if got := strings.Join(names, " "); err != nil || got != want {
			t.Errorf("%s: %s, want %s; %v", text, got, want, err)
		}
	}
}

func TestChangePassword(t *testing.T) { testChangePassword(t, startSlapd(t)) }

func testChangePassword(t *testing.T, s testServer) {
	if _, _, err := open(t, s.config()).ChangePassword(t.Context(), realm.Root, "scarter", testPassword, "next password", identity.Guess{}); !errors.Is(err, identity.ErrReadOnly) {
		t.Fatalf("password not writable: got %v, want ErrReadOnly", err)
	}
	c := s.config()
	c.Writable = []string{"userPassword"}
	d := open(t, c)
	for _, tc := range []struct {
		name, user string
		old, next  identity.Secret
		want       identity.Verdict
		err        error
	}{
		{"wrong", "scarter", "wrong", "next password", identity.Mismatch, nil},
		{"unknown", "nobody", testPassword, "next password", identity.Unknown, nil},
		{"inactive", "inactive", testPassword, "next password", identity.Locked, nil},
		{"not by the directory's policy", "scarter", testPassword, "short", identity.Match, identity.ErrPassword},
		{"empty", "scarter", testPassword, "", identity.Match, identity.ErrPassword},
		{"expired for good", "expired", testPassword, "next password", identity.Expired, nil},
		{"right", "scarter", testPassword, "next password", identity.Match, nil},
		{"after a reset", "reset", testPassword, "next password", identity.Match, nil},
		{"with what it was", "scarter", testPassword, "next password", identity.Mismatch, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			verdict, _, err := d.ChangePassword(t.Context(), realm.Root, tc.user, tc.old, tc.next, identity.Guess{})
			if verdict != tc.want || !errors.Is(err, tc.err) {
				t.Fatalf("verdict %d, %v; want %d, %v", verdict, err, tc.want, tc.err)
			}
		})
	}
	for _, user := range []string{"scarter", "reset"} {
		if verdict, _, err := d.Authenticate(t.Context(), realm.Root, user, "next password", identity.Guess{}); err != nil || verdict != identity.Match {
			t.Errorf("%s with the new password: verdict %d, %v", user, verdict, err)
		}
	}
}

func TestTLS(t *testing.T) {
	s := startSlapd(t)
	trusted := &tls.Config{RootCAs: s.roots, MinVersion: tls.VersionTLS12}
	stranger := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	misnamed := &tls.Config{RootCAs: s.roots, ServerName: "ldap.example.net", MinVersion: tls.VersionTLS12}
	for name, tc := range map[string]struct {
		server   string
		startTLS bool
		tls      *tls.Config
		ok       bool
	}{
		"ldaps":                 {"ldaps://" + s.tls, false, trusted, true},
		"StartTLS":              {"ldap://" + s.plain, true, trusted, true},
		"ldaps, other CA":       {"ldaps://" + s.tls, false, stranger, false},
		"StartTLS, other CA":    {"ldap://" + s.plain, true, stranger, false},
		"ldaps, other name":     {"ldaps://" + s.tls, false, misnamed, false},
		"StartTLS, other name":  {"ldap://" + s.plain, true, misnamed, false},
		"ldaps to a plain port": {"ldaps://" + s.plain, false, trusted, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := s.config()
			c.Servers, c.StartTLS, c.TLS, c.Plaintext = []string{tc.server}, tc.startTLS, tc.tls, false
			c.ConnectTimeout = time.Second
			d := open(t, c)
			verdict, _, err := d.Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{})
			switch {
			case tc.ok && (err != nil || verdict != identity.Match):
				t.Fatalf("verdict %d, %v", verdict, err)
			case !tc.ok && !errors.Is(err, identity.ErrUnavailable):
				t.Fatalf("error %v, want unavailable", err)
			}
		})
	}
}

// TestMisconfigured checks that configuration errors are reported as outages, not as wrong passwords.
func TestMisconfigured(t *testing.T) {
	s := startSlapd(t)
	for name, spoil := range map[string]func(*Config){
		"service password": func(c *Config) { s.write("wrong", "wrong"); c.BindPassword = s.password("wrong") },
		"service account":  func(c *Config) { c.BindDN = "cn=nobody,dc=example,dc=com" },
		"base DN":          func(c *Config) { c.BaseDN = "ou=nothing,dc=example,dc=com" },
		"server":           func(c *Config) { c.Servers = []string{"ldap://" + freePort(t)} },
	} {
		t.Run(name, func(t *testing.T) {
			c := s.config()
			spoil(&c)
			for _, user := range []string{"demo", "nobody"} {
				_, _, err := open(t, c).Authenticate(t.Context(), realm.Root, user, testPassword, identity.Guess{})
				if !errors.Is(err, identity.ErrUnavailable) || strings.Contains(err.Error(), "wrong") {
					t.Fatalf("%s: %v", user, err)
				}
			}
		})
	}
	t.Run("password file that is gone", func(t *testing.T) {
		d := open(t, s.config())
		if err := os.Remove(s.path("password")); err != nil {
			t.Fatal(err)
		}
		if _, err := d.Lookup(t.Context(), realm.Root, "demo"); !errors.Is(err, identity.ErrUnavailable) {
			t.Fatal(err)
		}
	})
}

// TestConcurrent checks that verdicts are correct when many logins share a few connections.
func TestConcurrent(t *testing.T) { testConcurrent(t, startSlapd(t)) }

func testConcurrent(t *testing.T, s testServer) {
	c := s.config()
	c.Connections = 2
	d := open(t, c)
	var all sync.WaitGroup
	for i := range 24 {
		user, password, want := "demo", testPassword, identity.Match
		switch i % 3 {
		case 1:
			user, want = "nobody", identity.Unknown
		case 2:
			user, want = "inactive", identity.Locked
		}
		all.Go(func() {
			if verdict, _, err := d.Authenticate(t.Context(), realm.Root, user, password, identity.Guess{}); err != nil || verdict != want {
				t.Errorf("%s: verdict %d, %v", user, verdict, err)
			}
		})
	}
	all.Wait()
	if m := d.Metrics(); m.Opened > 4 || m.Busy != 0 || m.Waiting != 0 {
		t.Errorf("metrics %+v", m)
	}
}

func TestNewRefuses(t *testing.T) {
	good := func() Config {
		return Config{Servers: []string{"ldaps://localhost"}, BaseDN: "dc=example,dc=com"}
	}
	for name, tc := range map[string]struct {
		spoil func(*Config)
		says  string
	}{
		"nothing wrong":      {func(*Config) {}, ""},
		"no servers":         {func(c *Config) { c.Servers = nil }, "at least one server is required"},
		"other scheme":       {func(c *Config) { c.Servers = []string{"http://localhost"} }, "expected ldap://"},
		"path":               {func(c *Config) { c.Servers = []string{"ldaps://localhost/dc=x"} }, "must not have a user, a path or a query"},
		"plaintext":          {func(c *Config) { c.Servers = []string{"ldap://localhost"} }, "passwords unencrypted"},
		"StartTLS on ldaps":  {func(c *Config) { c.StartTLS = true }, "already uses TLS"},
		"no verification":    {func(c *Config) { c.TLS = &tls.Config{InsecureSkipVerify: true} }, "verification"}, //nolint:gosec // New must reject this setting
		"no base":            {func(c *Config) { c.BaseDN = "" }, "base DN"},
		"base":               {func(c *Config) { c.BaseDN = "example.com" }, "base DN"},
		"decoy":              {func(c *Config) { c.DecoyDN = "nobody" }, "decoy DN"},
		"filter":             {func(c *Config) { c.Filter = "(objectClass=person" }, "filter"},
		"attribute":          {func(c *Config) { c.LoginAttributes = []string{"mail)(x"} }, "not a valid attribute name"},
		"password read":      {func(c *Config) { c.Attributes = []string{"userpassword"} }, "must not be used as a search or profile attribute"},
		"password searched":  {func(c *Config) { c.LoginAttributes = []string{"userPassword"} }, "must not be used as a search or profile attribute"},
		"name writable":      {func(c *Config) { c.Writable = []string{"UID"} }, "cannot be writable"},
		"attribute to read":  {func(c *Config) { c.Attributes = []string{"cn;lang-de"} }, "not a valid attribute name"},
		"ignored, writable":  {func(c *Config) { c.IgnoredAttributes, c.Writable = []string{"kbaInfo"}, []string{"KBAINFO"} }, "both ignored and writable"},
		"no bind password":   {func(c *Config) { c.BindDN = "cn=service" }, "bind password"},
		"below zero":         {func(c *Config) { c.Timeout = -1 }, "must not be negative"},
		"all faults at once": {func(c *Config) { c.Servers, c.BaseDN = nil, "" }, "at least one server is required\nbase DN"},
	} {
		t.Run(name, func(t *testing.T) {
			c := good()
			tc.spoil(&c)
			d, err := New(c)
			if err == nil {
				d.Close()
			}
			if (err == nil) != (tc.says == "") || err != nil && !strings.Contains(err.Error(), tc.says) {
				t.Fatalf("New: %v, want %q", err, tc.says)
			}
		})
	}
}
