package ldap

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/sambatest"
)

const (
	firstPassword  identity.Secret = sambatest.Password
	secondPassword identity.Secret = `Brand "New" Hörse 🐎 88`
)

// sambaConfig returns a configuration with an unprivileged service account.
func sambaConfig(dc *sambatest.Domain, writable ...string) Config {
	return Config{
		Servers: []string{dc.URL}, TLS: dc.TLS, BindDN: sambatest.Reader, BindPassword: func() (string, error) { return sambatest.Password, nil },
		BaseDN: sambatest.BaseDN, NameAttribute: "sAMAccountName", LoginAttributes: []string{"mail"}, Writable: writable,
		ConnectTimeout: time.Minute, Timeout: time.Minute,
	}
}

func openAsWriter(t *testing.T, dc *sambatest.Domain, writable ...string) *Repository {
	t.Helper()
	c := sambaConfig(dc, writable...)
	c.BindDN = sambatest.NetBIOSName + `\writer`
	return open(t, c)
}

func mustLookup(t *testing.T, d *Repository, name string) identity.Identity {
	t.Helper()
	user, err := d.Lookup(t.Context(), realm.Root, name)
	if err != nil {
		t.Fatalf("look up %s: %v", name, err)
	}
	return user
}

func listNames(t *testing.T, d *Repository, query string) string {
	t.Helper()
	f, err := filter.Parse(query)
	if err != nil {
		t.Fatal(err)
	}
	users, err := d.Users(t.Context(), realm.Root, f, "", 100)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, user := range users {
		if !strings.HasPrefix(user.Name, "dns") { // only some versions of Samba create this account
			names = append(names, user.Name)
		}
	}
	return strings.Join(names, " ")
}

func TestActiveDirectoryNames(t *testing.T) {
	dc := sambatest.Start(t)
	dc.AddUser("ann", sambatest.Attributes{"userPrincipalName": {"ann.lee@example.net"}})
	dc.AddUser("bob", sambatest.Attributes{"mail": {"ann@corp.example.com"}})
	dc.AddUser("cat", sambatest.Attributes{"mail": {"ann.lee@example.net"}, "userPrincipalName": nil})
	dc.AddUser("dan", sambatest.Attributes{"mail": {"team@example.com"}, "userPrincipalName": nil})
	dc.AddUser("eve", sambatest.Attributes{"mail": {"team@example.com"}})
	dc.Add(sambatest.DN("Contact"), sambatest.Attributes{"objectClass": {"contact"}, "mail": {"ann@example.com"}})
	d := open(t, sambaConfig(dc))
	for name, want := range map[string]string{
		"ANN": "ann", `corp\ann`: "ann", `corp.example.com\ann`: "ann", "ann@example.com": "ann", "cat@CORP.example.com": "cat",
		"ann.lee@example.net": "ann", "ann@corp.example.com": "ann", // logon names come before email addresses
		`OTHER\ann`: "", "ann@other.example.com": "", `\ann`: "", `CORP\`: "", "@corp.example.com": "", `CORP\a*`: "", `CORP\ann@example.com`: "",
		"team@example.com": "", "DC1$": "",
	} {
		verdict, user, err := d.Authenticate(t.Context(), realm.Root, name, firstPassword, identity.Guess{})
		if err != nil || user.Name != want || (verdict == identity.Match) != (want != "") {
			t.Errorf("%s: verdict %d for %q, %v; want %q", name, verdict, user.Name, err, want)
		}
	}
	if got, want := listNames(t, d, "true"), "Administrator ann bob cat dan eve Guest krbtgt reader writer"; got != want {
		t.Errorf("listed %s, want %s", got, want)
	}
	if id := mustLookup(t, d, "ann").AccountID(); len(id) != 36 {
		t.Errorf("the ID is %q", id)
	}
	about, err := d.Describe(t.Context(), realm.Root, "DC1$")
	if err != nil || about.NetBIOSName != sambatest.NetBIOSName || about.DNSName != sambatest.DNSName || len(about.Excluded) != 1 {
		t.Errorf("description of a computer: %+v, %v", about, err)
	}
	if access, err := d.CheckAccess(t.Context(), realm.Root); err != nil || access.Users < 10 || access.WithoutID+access.WithoutState != 0 {
		t.Errorf("access: %+v, %v", access, err)
	}
}

func TestActiveDirectoryState(t *testing.T) {
	dc := sambatest.Start(t)
	for _, name := range []string{"active", "expired", "locked"} {
		dc.AddUser(name, nil)
	}
	dc.AddUser("disabled", sambatest.Attributes{"userAccountControl": {"514"}})
	dc.AddUser("new", sambatest.Attributes{"pwdLastSet": {"0"}})
	dc.Expire("expired")
	dc.Lock("locked")
	reader, writer := open(t, sambaConfig(dc)), openAsWriter(t, dc, "userAccountControl", "lockoutTime", "extensionName", "oathDeviceProfiles")
	for name, want := range map[string]string{
		"active": "Active false false false", "disabled": "Inactive true false false", "expired": "Inactive true true false",
		"locked": "Active true false false", "new": "Active false false true",
	} {
		user := mustLookup(t, reader, name)
		if got := fmt.Sprint(user.Status, " ", user.Locked(time.Now()), user.Directory.AccountExpired, user.Directory.PasswordExpired); got != want {
			t.Errorf("%s: status, locked, expired and password expired are %s, want %s", name, got, want)
		}
	}
	before := mustLookup(t, reader, "active").Directory.PasswordChanged
	dc.SetPassword("active", string(secondPassword))
	if after := mustLookup(t, reader, "active").Directory.PasswordChanged; before.IsZero() || !after.After(before) {
		t.Errorf("the password's time went from %s to %s", before, after)
	}

	enable := identity.SetStatus{Status: identity.Active}
	for name, cause := range map[string]string{"locked": "lockoutTime", "disabled": "userAccountControl", "expired": "accountExpires"} {
		if _, err := reader.Update(t.Context(), realm.Root, name, enable); !errors.Is(err, identity.ErrReadOnly) || !strings.Contains(err.Error(), cause) {
			t.Errorf("enable %s without write access: %v", name, err)
		}
		if _, err := writer.Update(t.Context(), realm.Root, name, enable); (err == nil) != (name != "expired") || (dc.Bind(name, sambatest.Password) == "") != (err == nil) {
			t.Errorf("enable %s: %v", name, err)
		}
	}
	if _, err := writer.Update(t.Context(), realm.Root, "expired", identity.SetStatus{Status: identity.Inactive}); err != nil {
		t.Fatal(err)
	}
	dc.Set(sambatest.DN("expired"), "accountExpires", "0")
	if code := dc.Bind("expired", sambatest.Password); code != "533" {
		t.Errorf("an account that was disabled while expired gives the code %q after its expiry is removed, want 533", code)
	}

	now := time.Now()
	unknown := identity.CompareAndSet{Fingerprint: mustLookup(t, writer, "active").Fingerprint(now), At: now, Attributes: map[string][]string{"oathDeviceProfiles": {"{}"}}}
	if _, err := writer.Update(t.Context(), realm.Root, "active", unknown); !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("an attribute that the schema lacks: %v", err)
	}
}

func TestActiveDirectoryPasswords(t *testing.T) {
	dc := sambatest.Start(t)
	dc.AddUser("ann", sambatest.Attributes{"pwdLastSet": {"0"}})
	dc.AddUser("bob", nil)
	dc.AddUser("disabled", sambatest.Attributes{"pwdLastSet": {"0"}, "userAccountControl": {"514"}})
	d := open(t, sambaConfig(dc, "userPassword"))
	change := func(name string, old, next identity.Secret, want identity.Verdict, rule identity.PasswordRule) {
		t.Helper()
		verdict, user, err := d.ChangePassword(t.Context(), realm.Root, name, old, next, identity.Guess{})
		if verdict != want || identity.PolicyViolation(err).Rule != rule || rule == 0 && err != nil {
			t.Fatalf("%s to %q: verdict %d, %v; want %d and rule %d", name, string(next), verdict, err, want, rule)
		}
		if stored := want == identity.Match && rule == 0; stored && (dc.Bind(user.Name, string(next)) != "" || user.Directory.PasswordExpired || user.Directory.PasswordChanged.IsZero()) {
			t.Fatalf("%s after the change: %+v", name, user)
		}
	}
	for repository, readOnly := range map[*Repository]bool{d: false, open(t, sambaConfig(dc)): true} {
		verdict, user, err := repository.Authenticate(t.Context(), realm.Root, "ann", firstPassword, identity.Guess{})
		if err != nil || verdict != identity.Expired || !user.MustChangePassword() || user.Directory.PasswordReadOnly != readOnly {
			t.Fatalf("first login: verdict %d, %+v, %v", verdict, user, err)
		}
	}
	change("ann", "wrong", secondPassword, identity.Mismatch, 0)
	change("nobody", firstPassword, secondPassword, identity.Unknown, 0)
	change("disabled", firstPassword, secondPassword, identity.Locked, 0)
	change("ann", firstPassword, "Sh0rt", identity.Match, identity.PasswordMinLength)
	change("ann", firstPassword, "only lowercase", identity.Match, identity.PasswordComplexity)
	change("ann", firstPassword, firstPassword, identity.Match, identity.PasswordHistory)
	change(`CORP\ann`, firstPassword, secondPassword, identity.Match, 0)
	change("bob", firstPassword, secondPassword, identity.Match, identity.PasswordMinAge)
	dc.Set(sambatest.BaseDN, "minPwdAge", "0")
	change("bob", firstPassword, secondPassword, identity.Match, 0)

	if _, err := d.ResetPassword(t.Context(), realm.Root, "bob", firstPassword); !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("reset without permission: got %v, want ErrReadOnly", err)
	}
	writer := openAsWriter(t, dc, "unicodePwd")
	if _, err := writer.ResetPassword(t.Context(), realm.Root, "bob", "Sh0rt"); identity.PolicyViolation(err).MinLength != 7 {
		t.Errorf("reset to a short password: %v", err)
	}
	if _, err := writer.ResetPassword(t.Context(), realm.Root, "bob", "Third-Horse-9"); err != nil || dc.Bind("bob", "Third-Horse-9") != "" {
		t.Errorf("reset: %v", err)
	}
	set := func(attribute string, values ...string) error {
		_, err := writer.Update(t.Context(), realm.Root, "bob", identity.SetAttributes{Attributes: map[string][]string{attribute: values}})
		return err
	}
	if err := set(identity.AttributeReset, "TRUE"); err != nil || dc.Bind("bob", "Third-Horse-9") != "773" {
		t.Errorf("force a change: %v", err)
	}
	for _, err := range []error{set(identity.AttributeReset), set("unicodePwd", encodeUnicodePassword(firstPassword))} {
		if !errors.Is(err, identity.ErrReadOnly) {
			t.Errorf("bypassing the forced password change: got %v, want ErrReadOnly", err)
		}
	}
}

func TestActiveDirectoryGroups(t *testing.T) {
	dc := sambatest.Start(t)
	dc.AddUser("ann", nil)
	dc.AddUser("bob", nil)
	dc.AddGroup("Tier1", "ann")
	dc.AddGroup("HelpDesk", "Tier1")
	dc.AddMember(sambatest.DN("Tier1"), sambatest.DN("HelpDesk")) // a cycle
	dc.AddGroup("Everybody", "Domain Users")
	dc.Add(sambatest.DN("News"), sambatest.Attributes{"objectClass": {"group"}, "sAMAccountName": {"News"}, "groupType": {"2"}, "member": {sambatest.DN("bob")}})
	dc.AddMember(sambatest.DN("HelpDesk"), sambatest.DN("News")) // membership is not inherited through a distribution group
	dc.Add("OU=Lab,"+sambatest.BaseDN, sambatest.Attributes{"objectClass": {"organizationalUnit"}})
	dc.Add("CN=HelpDesk,OU=Lab,"+sambatest.BaseDN, sambatest.Attributes{"objectClass": {"group"}, "sAMAccountName": {"LabDesk"}, "member": {sambatest.DN("bob")}})

	c := sambaConfig(dc)
	byDN := open(t, c)
	if ann := mustLookup(t, byDN, "ann"); !slices.Contains(ann.Groups(), sambatest.DN("HelpDesk")) || slices.Contains(ann.Groups(), "HelpDesk") {
		t.Errorf("by default: %v", ann.Groups())
	}
	c.ShortGroupNames = true
	d := open(t, c)
	for name, want := range map[string]string{"ann": "Domain Users,Everybody,HelpDesk,Tier1,Users", "bob": "Domain Users,Everybody,LabDesk,News,Users"} {
		user := mustLookup(t, d, name)
		if got := strings.Join(user.Groups(), ","); got != want {
			t.Errorf("%s is in %s, want %s", name, got, want)
		}
		for _, group := range []string{"helpdesk", sambatest.DN("HelpDesk")} {
			if role := user.Role(realm.RoleGroups{Support: []string{group}}); (role == realm.Support) != (name == "ann") {
				t.Errorf("%s has the role %s through %s", name, role, group)
			}
		}
		_, loggedIn, err := d.Authenticate(t.Context(), realm.Root, name, firstPassword, identity.Guess{})
		listed, listErr := d.Users(t.Context(), realm.Root, &filter.Comparison{Attribute: "uid", Op: "eq", Value: name}, "", 10)
		if err != nil || listErr != nil || !reflect.DeepEqual([]identity.Identity{user, user}, append(listed, loggedIn)) {
			t.Errorf("%s differs between lookup, list and login: %+v, %+v, %+v, %v, %v", name, user, listed, loggedIn, listErr, err)
		}
	}
	for group, want := range map[string]string{
		"Tier1": "ann bob", "LabDesk": "bob", sambatest.DN("News"): "bob", "none": "", sambatest.DN("none"): "", // candidates, which the caller filters again
		"Everybody": "Administrator ann bob krbtgt reader writer",
	} {
		if got := listNames(t, d, `memberOf eq "`+group+`"`); got != want {
			t.Errorf("members of %s: %s, want %s", group, got, want)
		}
	}
	c.NestedGroups, c.GroupBaseDN = NestedNever, sambatest.UsersDN
	if got := mustLookup(t, open(t, c), "bob").Groups(); !slices.Equal(got, []string{"CN=HelpDesk,OU=Lab," + sambatest.BaseDN, "News"}) {
		t.Errorf("direct groups, with short names in one container: %v", got)
	}

	err := d.servicePool.do(t.Context(), func(c *conn) error { // Samba returns ranged values only on request
		e, err := d.readEntry(t.Context(), c, sambatest.DN("bob"), anyEntryFilter, "memberOf;range=0-0")
		if err != nil || !slices.ContainsFunc(e.Attributes, func(a *ldap.EntryAttribute) bool { return a.Name == "memberOf;range=0-0" }) {
			t.Fatalf("no range: %+v, %v", e, err)
		}
		err = d.completeRanges(t.Context(), c, e)
		if got := sortedSet(e.GetAttributeValues("memberOf")); len(got) != 2 {
			t.Errorf("values read in ranges: %v", got)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
