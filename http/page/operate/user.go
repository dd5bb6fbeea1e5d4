package operate

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// person is a user as the API tells of one, with what the page adds.
type person struct {
	Name     string    `json:"username"`
	Realm    string    `json:"realm"`
	Status   []string  `json:"inetUserStatus"`
	Locked   time.Time `json:"_lockedUntil"`
	Role     string    `json:"_role"`
	Reset    []string  `json:"pwdReset"`
	FullName []string  `json:"cn"`
	Mail     []string  `json:"mail"`
	// CodeLocks maps each authenticator that is locked after wrong codes to the end of its lock.
	CodeLocks map[string]time.Time `json:"_codeLocks"`

	Logins   []logbook.Login    `json:"-"`
	Sessions []wire.SessionInfo `json:"-"`
	More     bool               `json:"-"` // sessions than these
	Devices  []device           `json:"-"`
	Help     bool               `json:"-"` // the visitor may help
	Self     bool               `json:"-"` // it is the visitor
	// Similar are called nearly like somebody who is not there.
	Similar []person `json:"-"`
}

// device is one that a user has.
type device struct {
	wire.Device

	Kind wire.DeviceKind
}

const mostOfPerson = 20 // logins on the page of a person

func (p person) inactive() bool {
	return len(p.Status) > 0 && strings.EqualFold(p.Status[0], "Inactive")
}

// Barred says that the user cannot log in before somebody, or the clock, has ended that.
func (p person) Barred() bool { return p.inactive() || !p.Locked.IsZero() }

func (p person) mustChange() bool { return len(p.Reset) > 0 && strings.EqualFold(p.Reset[0], "TRUE") }

// May answers whether the user can log in.
func (p person) May() string {
	switch {
	case p.inactive():
		return "cannot log in: the account is disabled"
	case !p.Locked.IsZero():
		return "cannot log in: the account is locked after wrong passwords"
	case len(p.CodeLocks) > 0:
		return "may be unable to log in: an authenticator is locked"
	case p.mustChange():
		return "can log in, but must then choose a new password"
	}
	return "can log in"
}

// DescribeAttempts names the failed attempts that lock an authenticator.
func (person) DescribeAttempts(authenticator string) string {
	return cmp.Or(map[string]string{
		"totp":         "authenticator app codes",
		"recoveryCode": "recovery codes",
		"emailCode":    "email codes",
		"smsCode":      "SMS codes",
		"questions":    "answers to security questions",
	}[authenticator], "one-time codes")
}

// Failed is the latest login, if it came to nothing: its reason may lie elsewhere than in the account.
func (p person) Failed() *logbook.Login {
	if len(p.Logins) == 0 || p.Logins[0].Reason == "" {
		return nil
	}
	return &p.Logins[0]
}

// About is what else is known of who it is.
func (p person) About() string {
	return strings.Join(slices.DeleteFunc(slices.Concat(p.FullName, p.Mail), func(text string) bool { return text == "" }), ", ")
}

// URL leads to the page of a user.
func (p person) URL() string { return personURL(p.Realm, p.Name) }

func personURL(in, name string) string {
	return "?" + url.Values{"user": {name}, "realm": {cmp.Or(in, string(realm.Root))}}.Encode()
}

// PersonOf leads to the user who a login names.
func (v *view) PersonOf(l logbook.Login) string { return personURL(l.Realm, l.User) }

// Called is what to call a device.
func (d device) Called() string { return cmp.Or(d.Device.Called(), d.Sort()) }

// Sort says what a device is.
func (d device) Sort() string {
	switch d.Kind {
	case wire.Passkey:
		return "Passkey"
	case wire.AuthenticatorApp:
		return "Authenticator app"
	case wire.PushPhone:
		return "Phone for push notifications"
	case wire.BoundApp:
		return "Bound app"
	case wire.RememberedDevice:
	}
	return "Remembered device"
}

// Since is when it was added, zero for unknown.
func (d device) Since() time.Time {
	if d.Created == 0 {
		return time.Time{}
	}
	return time.UnixMilli(d.Created)
}

// user asks for one.
func (v *view) user(in realm.Name, name string) (one person, status int) {
	status = v.read(within(in, "users/"+url.PathEscape(name)), nil, &one)
	return one, status
}

// person answers why somebody cannot log in, and does what helps when a button was pressed.
func (v *view) person(query url.Values, post bool) int {
	in, err := realm.Parse(cmp.Or(query.Get("realm"), string(v.Home())))
	if err != nil {
		v.Title = "The realm does not exist."
		return http.StatusNotFound
	}
	name := query.Get("user")
	one, status := v.user(in, name)
	v.Main, v.Person = "person", &one
	switch status {
	case http.StatusOK:
	case http.StatusNotFound:
		one.Realm = string(in)
		v.nobody(in, name)
		return status
	case http.StatusForbidden:
		v.Main, v.Title = "notice", "You can only view users of realm "+string(v.Home())+"."
		return status
	default:
		v.Main, v.Title = "notice", "The user cannot be loaded right now. Try again in a moment."
		return http.StatusServiceUnavailable
	}
	who := session.Principal{Realm: in, Username: one.Name}
	_, refused := v.r.AuthorizeOnUser(who, realm.Support)
	one.Self = api.IsSessionOf(v.self, who)
	one.Help = !one.Self && refused == nil
	switch {
	case post && one.Self:
		v.Alert = "Use your account page to change your own account."
	case post:
		if status := v.help(in, one); status != 0 {
			return status
		}
	}
	v.Title, v.Done, v.Live = one.Name+" "+one.May(), done[query.Get("done")], !post
	one.Logins = v.loginsOf(in, one.Name)
	v.signedIn(in, &one)
	for _, kind := range wire.DeviceKinds() {
		for _, d := range list[wire.Device](v.visitor, within(in, "users/"+url.PathEscape(one.Name)+"/"+kind.Path()), everything()) {
			one.Devices = append(one.Devices, device{d, kind})
		}
	}
	return http.StatusOK
}

func everything() url.Values { return url.Values{"_queryFilter": {"true"}} }

// nobody says that no user has a name, and who is called nearly so. What somebody typed to log in may
// have lost its end.
func (v *view) nobody(in realm.Name, name string) {
	typed := strings.TrimSuffix(name, "…")
	v.Title = "No user named “" + name + "”"
	v.Sub = "The name is shown as it was entered. Realm " + string(in) + " has no user with this name."
	v.Person.Similar = v.similar(in, typed)
	const enough = 3
	if letters := []rune(typed); len(v.Person.Similar) == 0 && len(letters) > enough {
		v.Person.Similar = v.similar(in, string(letters[:enough]))
		slices.SortStableFunc(v.Person.Similar, func(a, b person) int { return cmp.Compare(alike(b.Name, typed), alike(a.Name, typed)) })
	}
	v.Person.Logins = v.loginsOf(in, name)
}

// alike is how many letters two names begin with in common.
func alike(a, b string) (n int) {
	x, y := []rune(strings.ToLower(a)), []rune(strings.ToLower(b))
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}

func (v *view) loginsOf(in realm.Name, name string) []logbook.Login {
	q := logbook.Query{User: name, Limit: mostOfPerson}.Values()
	return list[logbook.Login](v.visitor, within(in, "realm-config/sojourn/logins"), q)
}

// signedIn finds where a user is signed in, the latest first.
func (v *view) signedIn(in realm.Name, one *person) {
	filter := wire.AppendString([]byte("username eq "), one.Name)
	filter = wire.AppendString(append(filter, " and realm eq "...), string(in))
	var page listed[wire.SessionInfo]
	v.read(within(in, "sessions"), url.Values{"_queryFilter": {string(filter)}}, &page)
	one.Sessions, one.More = page.Result, page.Cookie != nil
	slices.SortFunc(one.Sessions, func(a, b wire.SessionInfo) int { return b.LatestAccessTime.Compare(a.LatestAccessTime) })
}
