package ldap

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

// startScriptedServer starts a fake LDAP server with one entry, uid=demo, and returns its address. It answers every bind with
// the given result code, to simulate servers other than OpenLDAP.
func startScriptedServer(t *testing.T, code uint16, diagnostic string, attributes map[string]string) string {
	t.Helper()
	demo := &ldap.Entry{DN: "uid=demo,dc=example,dc=com"}
	for name, value := range attributes {
		ldaptest.SetValues(demo, name, value)
	}
	return ldaptest.Listen(t, func(c net.Conn) {
		ldaptest.Serve(c, func(request *ber.Packet, reply ldaptest.ReplyFunc) {
			switch request.Tag {
			case ldap.ApplicationBindRequest:
				reply(ldaptest.EncodeResult(ldap.ApplicationBindResponse, code, diagnostic))
			case ldap.ApplicationSearchRequest:
				reply(ldaptest.EncodeEntry(demo, []string{"*"}))
				reply(ldaptest.EncodeResult(ldap.ApplicationSearchResultDone, ldap.LDAPResultSuccess, ""))
			case ldap.ApplicationCompareRequest:
				reply(ldaptest.EncodeResult(ldap.ApplicationCompareResponse, ldap.LDAPResultInsufficientAccessRights, ""))
			default:
				_ = c.Close()
			}
		})
	})
}

// TestBindResults checks that only result codes about the password or the account become a verdict. All other
// codes mean that the LDAP directory is unavailable.
func TestBindResults(t *testing.T) {
	for name, tc := range map[string]struct {
		code   uint16
		status string
		want   identity.Verdict
		err    error
	}{
		"success":                          {ldap.LDAPResultSuccess, "", identity.Match, nil},
		"success, status in other case":    {ldap.LDAPResultSuccess, "ACTIVE", identity.Match, nil},
		"success, inactive":                {ldap.LDAPResultSuccess, "Inactive", identity.Locked, nil},
		"success, status unheard of":       {ldap.LDAPResultSuccess, "Deleted", identity.Locked, nil},
		"invalid credentials":              {ldap.LDAPResultInvalidCredentials, "", identity.Mismatch, nil},
		"invalid credentials, inactive":    {ldap.LDAPResultInvalidCredentials, "Inactive", identity.Locked, nil},
		"entry without password":           {ldap.LDAPResultInappropriateAuthentication, "", identity.Mismatch, nil},
		"entry gone meanwhile":             {ldap.LDAPResultNoSuchObject, "", identity.Mismatch, nil},
		"too many failures":                {ldap.LDAPResultConstraintViolation, "", identity.Locked, nil},
		"unwilling for an inactive":        {ldap.LDAPResultUnwillingToPerform, "Inactive", identity.Locked, nil},
		"unwilling for an active":          {ldap.LDAPResultUnwillingToPerform, "", 0, identity.ErrUnavailable},
		"busy":                             {ldap.LDAPResultBusy, "", 0, identity.ErrUnavailable},
		"unavailable":                      {ldap.LDAPResultUnavailable, "", 0, identity.ErrUnavailable},
		"operations error":                 {ldap.LDAPResultOperationsError, "", 0, identity.ErrUnavailable},
		"referral":                         {ldap.LDAPResultReferral, "", 0, identity.ErrUnavailable},
		"confidentiality required":         {ldap.LDAPResultConfidentialityRequired, "", 0, identity.ErrUnavailable},
		"strong authentication, inactive":  {ldap.LDAPResultStrongAuthRequired, "Inactive", 0, identity.ErrUnavailable},
		"administrative limit, not locked": {ldap.LDAPResultAdminLimitExceeded, "", 0, identity.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			attributes := map[string]string{"uid": "demo"}
			if tc.status != "" {
				attributes["INETUSERSTATUS"] = tc.status
			}
			c := silentConfig(t, startScriptedServer(t, tc.code, "", attributes))
			c.Timeout = 5 * time.Second
			verdict, _, err := open(t, c).Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{})
			if !errors.Is(err, tc.err) || tc.err == nil && verdict != tc.want {
				t.Fatalf("verdict %d, %v; want %d, %v", verdict, err, tc.want, tc.err)
			}
		})
	}
}

// Active Directory gives the reason for a refused bind as a Windows error code in the message.
func TestWindowsBindErrors(t *testing.T) {
	const text = "80090308: LdapErr: DSID-0C0903A9, comment: AcceptSecurityContext error, data %s, v1db1"
	for name, tc := range map[string]struct {
		diagnostic string
		want       identity.Verdict
	}{
		"no such user":          {fmt.Sprintf(text, "525"), identity.Mismatch},
		"wrong password":        {fmt.Sprintf(text, "52e"), identity.Mismatch},
		"not at this time":      {fmt.Sprintf(text, "530"), identity.Locked},
		"not from here":         {fmt.Sprintf(text, "531"), identity.Locked},
		"password expired":      {fmt.Sprintf(text, "532"), identity.Expired},
		"account disabled":      {fmt.Sprintf(text, "533"), identity.Locked},
		"account expired":       {fmt.Sprintf(text, "701"), identity.Locked},
		"must change":           {fmt.Sprintf(text, "773"), identity.Expired},
		"account locked":        {fmt.Sprintf(text, "775"), identity.Locked},
		"a zero byte behind":    {fmt.Sprintf(text, "775") + "\x00", identity.Locked},
		"another server's text": {"bind failed, data 775, sorry", identity.Mismatch},
		"no text":               {"", identity.Mismatch},
	} {
		t.Run(name, func(t *testing.T) {
			c := silentConfig(t, startScriptedServer(t, ldap.LDAPResultInvalidCredentials, tc.diagnostic, map[string]string{"uid": "demo"}))
			c.Timeout = 5 * time.Second
			verdict, _, err := open(t, c).Authenticate(t.Context(), realm.Root, "demo", testPassword, identity.Guess{})
			if err != nil || verdict != tc.want {
				t.Fatalf("verdict %d, %v; want %d", verdict, err, tc.want)
			}
		})
	}
}

func TestLockedUntil(t *testing.T) {
	t0 := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	endless := time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		text     string
		duration time.Duration
		want     time.Time
		ok       bool
	}{
		"none":                 {"", time.Minute, time.Time{}, true},
		"for a time":           {"20260301120000Z", time.Minute, t0.Add(time.Minute), true},
		"with a fraction":      {"20260301120000.123456Z", time.Minute, t0.Add(time.Minute), true},
		"until it is reset":    {"20260301120000Z", 0, endless, true},
		"by the administrator": {"000001010000Z", time.Minute, time.Time{}, true}, // this value is reported as the account status instead
		"no time":              {"soon", time.Minute, time.Time{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := Config{LockoutDuration: tc.duration}.lockedUntil(tc.text)
			if !got.Equal(tc.want) || (err == nil) != tc.ok {
				t.Fatalf("lockedUntil = %s, %v", got, err)
			}
		})
	}
}

// Active Directory disables an account with one bit of userAccountControl. The other bits must be preserved.
func TestAccountControl(t *testing.T) {
	c := Config{NameAttribute: "sAMAccountName", StatusAttribute: "inetUserStatus", Writable: []string{"userAccountControl"}}
	for value, want := range map[string]struct {
		status  identity.Status
		to, now string
	}{
		"66048": {identity.Active, "Inactive", "66050"}, "66050": {identity.Inactive, "Active", "66048"}, "514": {identity.Inactive, "Inactive", "514"},
	} {
		e, err := c.parseEntry(domain{}, "/", ldap.NewEntry("cn=ann", map[string][]string{"sAMAccountName": {"ann"}, "userAccountControl": {value}}), time.Time{})
		if err != nil || e.user.Status != want.status {
			t.Errorf("%s: %+v, %v", value, e.user, err)
		}
		writes := 0
		c.writeStatus(e, identity.Status(want.to), func(attribute string, values []string) {
			writes++
			if attribute != "userAccountControl" || !slices.Equal(values, []string{want.now}) {
				t.Errorf("changing %s to %s wrote %s %v", value, want.to, attribute, values)
			}
		})
		if writes != 1 {
			t.Errorf("changing %s to %s wrote %d attributes, want 1", value, want.to, writes)
		}
	}
}

func TestParseServerURL(t *testing.T) {
	for server, want := range map[string]string{
		"ldap://ldap.example.com":       "ldap.example.com:389 ldap.example.com false",
		"ldaps://ldap.example.com":      "ldap.example.com:636 ldap.example.com true",
		"ldaps://ldap.example.com:1636": "ldap.example.com:1636 ldap.example.com true",
		"ldap://[::1]:1389":             "[::1]:1389 ::1 false",
	} {
		hostPort, host, encrypted := parseServerURL(server)
		if got := fmt.Sprint(hostPort, " ", host, " ", encrypted); got != want {
			t.Errorf("parseServerURL(%s) = %s, want %s", server, got, want)
		}
	}
}
