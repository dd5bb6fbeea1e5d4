package ldap

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var corp = domain{dn: "DC=corp,DC=example", dnsName: "corp.example", netBIOSName: "CORP", lockoutDuration: 30 * time.Minute}

func TestDomainAccountState(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	at := func(d time.Duration) string {
		return strconv.FormatInt((now.Add(d).Unix()+secondsBefore1970)*ticksPerSecond, 10)
	}
	for name, tc := range map[string]struct {
		attributes               map[string]string
		expired, passwordExpired bool
		until                    time.Time
	}{
		"never expires":                  {attributes: map[string]string{expiresAttribute: strconv.FormatInt(math.MaxInt64, 10)}},
		"never expires, as zero":         {attributes: map[string]string{expiresAttribute: "0"}},
		"expires later":                  {attributes: map[string]string{expiresAttribute: at(time.Second)}},
		"expires now":                    {attributes: map[string]string{expiresAttribute: at(0)}, expired: true},
		"locked":                         {attributes: map[string]string{lockoutAttribute: at(-time.Minute), computedAttribute: "16"}, until: now.Add(29 * time.Minute)},
		"shorter fine-grained lock":      {attributes: map[string]string{lockoutAttribute: at(-time.Minute), computedAttribute: "0"}},
		"longer fine-grained lock":       {attributes: map[string]string{lockoutAttribute: at(-time.Hour), computedAttribute: "16"}, until: indefinitely()},
		"locked, flags unreadable":       {attributes: map[string]string{lockoutAttribute: at(-time.Minute)}, until: now.Add(29 * time.Minute)},
		"lock over, flags unreadable":    {attributes: map[string]string{lockoutAttribute: at(-time.Hour)}},
		"password too old":               {attributes: map[string]string{passwordSetAttribute: at(-time.Hour), computedAttribute: "8388608"}, passwordExpired: true},
		"must change, flags unreadable":  {attributes: map[string]string{passwordSetAttribute: "0"}, passwordExpired: true},
		"must change, but never expires": {attributes: map[string]string{passwordSetAttribute: "0", controlAttribute: "66048"}},
	} {
		attributes := map[string][]string{"uid": {"ann"}}
		for attribute, value := range tc.attributes {
			attributes[attribute] = []string{value}
		}
		e, err := Config{}.withDefaults().parseEntry(corp, realm.Root, ldap.NewEntry("CN=ann", attributes), now)
		if state := e.user.Directory; err != nil || state.AccountExpired != tc.expired || (e.user.Status == identity.Inactive) != tc.expired ||
			state.PasswordExpired != tc.passwordExpired || !e.user.Failures.Until.Equal(tc.until) {
			t.Errorf("%s: %+v, %v", name, e.user, err)
		}
	}
}

func TestDomainContains(t *testing.T) {
	for dn, want := range map[string]bool{
		"CN=ann,OU=Staff,dc=CORP,DC=example": true, "CN=ann,DC=child,DC=corp,DC=example": false, "CN=ann,DC=other,DC=example": false,
		`CN=ann\,DC=corp,DC=example`: false, "DC=corp,DC=example": false, "": false,
	} {
		if corp.contains(dn) != want {
			t.Errorf("%q: want %v", dn, want)
		}
	}
}

func TestPasswordsNeedTLSInDomain(t *testing.T) {
	c := Config{Servers: []string{"ldaps://dc1", "ldap://dc2"}, Writable: []string{"userPassword"}}
	if err := c.checkPasswordWritable(corp); !errors.Is(err, identity.ErrReadOnly) || c.checkPasswordWritable(domain{}) != nil {
		t.Errorf("without TLS: %v", err)
	}
}

func TestPresetRefusesOtherServers(t *testing.T) {
	c := silentConfig(t, startScriptedServer(t, ldap.LDAPResultSuccess, "", map[string]string{"uid": "demo"}))
	c.ActiveDirectory = true
	if _, err := open(t, c).Lookup(t.Context(), realm.Root, "demo"); !errors.Is(err, ErrNotActiveDirectory) || !errors.Is(err, identity.ErrUnavailable) {
		t.Error(err)
	}
}

// The scripted server returns the same range for every request.
func TestRepeatedRangeFails(t *testing.T) {
	c := silentConfig(t, startScriptedServer(t, ldap.LDAPResultSuccess, "", map[string]string{"uid": "demo", "memberOf;range=0-0": "cn=a"}))
	if user, err := open(t, c).Lookup(t.Context(), realm.Root, "demo"); !errors.Is(err, identity.ErrUnavailable) {
		t.Errorf("got %+v, %v; want ErrUnavailable", user, err)
	}
}

// FuzzDomainParsers checks that no entered name can break out of a filter, and that no value from a
// server causes a panic or a negative result.
func FuzzDomainParsers(f *testing.F) {
	for _, seed := range []string{`CORP\ann`, "a)(b=*@corp.example", "memberOf;range=0-1499", "m;RANGE=5-*", "CN=a,DC=corp,DC=example"} {
		f.Add(seed, int64(math.MinInt64))
	}
	c := Config{LoginAttributes: []string{"mail"}, GroupBaseDN: corp.dn}.withDefaults()
	f.Fuzz(func(t *testing.T, text string, ticks int64) {
		for _, rule := range c.nameRules(corp, text) {
			if _, err := ldap.CompileFilter(rule.filter); err != nil || strings.Contains(rule.filter, "*") {
				t.Errorf("%q gives the filter %s: %v", text, rule.filter, err)
			}
		}
		if _, next, _ := parseRange(text); next < 0 || parseInterval(ticks) < 0 || parseFileTime(ticks).After(indefinitely()) {
			t.Errorf("%q or %d is misread", text, ticks)
		}
		if name := c.shortGroupName(domain{}, text, "") + c.shortGroupName(corp, text, text); strings.Contains(name, "=") {
			t.Errorf("%q has the short name %q", text, name)
		}
	})
}
