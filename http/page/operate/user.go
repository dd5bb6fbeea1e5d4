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

// userDetails is the view model of a user's page: the user as the API returns it, plus the user's
// logins, sessions and devices.
type userDetails struct {
	Name        string    `json:"username"`
	Realm       string    `json:"realm"`
	Status      []string  `json:"inetUserStatus"`
	LockedUntil time.Time `json:"_lockedUntil"`
	Role        string    `json:"_role"`
	Reset       []string  `json:"pwdReset"`
	FullName    []string  `json:"cn"`
	Mail        []string  `json:"mail"`
	// CodeLocks maps each authenticator that is locked after wrong codes to the end of its lockout.
	CodeLocks map[string]time.Time `json:"_codeLocks"`

	Groups          []wire.Membership  `json:"-"`
	Logins          []logbook.Login    `json:"-"`
	Sessions        []wire.SessionInfo `json:"-"`
	HasMoreSessions bool               `json:"-"` // the user has more sessions than are listed
	Devices         []device           `json:"-"`
	CanManage       bool               `json:"-"` // the viewer may perform help desk actions on this user
	IsViewer        bool               `json:"-"` // this user is the viewer
	// Similar lists users with similar names if the requested user does not exist.
	Similar []userDetails `json:"-"`
}

// device is one of a user's registered devices, together with its kind.
type device struct {
	wire.Device

	Kind wire.DeviceKind
}

const maxLoginsPerUser = 20 // number of recent logins shown on a user's page

func (u userDetails) isDisabled() bool {
	return len(u.Status) > 0 && strings.EqualFold(u.Status[0], "Inactive")
}

// IsBlocked reports whether the account is disabled or locked out, so that the user cannot log in.
func (u userDetails) IsBlocked() bool { return u.isDisabled() || !u.LockedUntil.IsZero() }

func (u userDetails) mustChangePassword() bool {
	return len(u.Reset) > 0 && strings.EqualFold(u.Reset[0], "TRUE")
}

// LoginStatus returns a phrase that says whether the user can log in and, if not, why. The page's
// heading shows it after the username.
func (u userDetails) LoginStatus() string {
	switch {
	case u.isDisabled():
		return "cannot log in: the account is disabled"
	case !u.LockedUntil.IsZero():
		return "cannot log in: the account is locked after wrong passwords"
	case len(u.CodeLocks) > 0:
		return "may be unable to log in: an authenticator is locked"
	case u.mustChangePassword():
		return "can log in, but must then choose a new password"
	}
	return "can log in"
}

// DescribeAttempts returns the display phrase for what users enter with an authenticator, such as
// "authenticator app codes" for "totp". The page uses it to explain a lockout after wrong entries.
func (userDetails) DescribeAttempts(authenticator string) string {
	return cmp.Or(map[string]string{
		"totp":         "authenticator app codes",
		"recoveryCode": "recovery codes",
		"emailCode":    "email codes",
		"smsCode":      "SMS codes",
		"questions":    "answers to security questions",
	}[authenticator], "one-time codes")
}

// LastFailure returns the user's most recent login if it failed, and otherwise nil. The page shows
// it because the cause may be something other than the account's state.
func (u userDetails) LastFailure() *logbook.Login {
	if len(u.Logins) == 0 || u.Logins[0].Reason == "" {
		return nil
	}
	return &u.Logins[0]
}

// Description returns the user's full name and email addresses, separated by commas.
func (u userDetails) Description() string {
	return strings.Join(slices.DeleteFunc(slices.Concat(u.FullName, u.Mail), func(s string) bool { return s == "" }), ", ")
}

// URL returns the relative URL of the user's page in the console.
func (u userDetails) URL() string { return userURL(u.Realm, u.Name) }

func userURL(realmName, name string) string {
	return "?" + url.Values{"user": {name}, "realm": {cmp.Or(realmName, string(realm.Root))}}.Encode()
}

// UserURL returns the relative URL of the console page for the user of login l.
func (v *view) UserURL(l logbook.Login) string { return userURL(l.Realm, l.User) }

// DisplayName returns the device's name, or the label of its kind if it has no name.
func (d device) DisplayName() string { return cmp.Or(d.Called(), d.KindLabel()) }

// KindLabel returns the label of the device's kind, such as "Passkey".
func (d device) KindLabel() string {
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

// Since returns when the device was registered, or the zero time if that is unknown.
func (d device) Since() time.Time {
	if d.Created == 0 {
		return time.Time{}
	}
	return time.UnixMilli(d.Created)
}

// fetchUser fetches a user from the API, and returns it with the HTTP status of the call.
func (v *view) fetchUser(realmName realm.Name, name string) (user userDetails, status int) {
	status = v.getJSON(realmPath(realmName, "users/"+url.PathEscape(name)), nil, &user)
	return user, status
}

// showUser fills v with the page of the user in query, which explains whether the user can log in.
// For a POST it first runs the help desk action. It returns the HTTP status.
func (v *view) showUser(query url.Values, isPost bool) int {
	realmName, err := realm.Parse(cmp.Or(query.Get("realm"), string(v.HomeRealm())))
	if err != nil {
		v.Title = "The realm does not exist."
		return http.StatusNotFound
	}
	name := query.Get("user")
	user, status := v.fetchUser(realmName, name)
	v.Template, v.UserDetails = "person", &user
	switch status {
	case http.StatusOK:
	case http.StatusNotFound:
		user.Realm = string(realmName)
		v.showUserNotFound(realmName, name)
		return status
	case http.StatusForbidden:
		v.Template, v.Title = "notice", "You can only view users of realm "+string(v.HomeRealm())+"."
		return status
	default:
		v.Template, v.Title = "notice", "The user cannot be loaded right now. Try again in a moment."
		return http.StatusServiceUnavailable
	}
	principal := session.Principal{Realm: realmName, Username: user.Name}
	_, authErr := v.r.AuthorizeOnUser(principal, realm.Support)
	user.IsViewer = api.IsSessionOf(v.session, principal)
	user.CanManage = !user.IsViewer && authErr == nil
	switch {
	case isPost && user.IsViewer:
		v.Alert = "Use your account page to change your own account."
	case isPost:
		if status := v.runAction(realmName, user); status != 0 {
			return status
		}
	}
	v.Title, v.Confirmation, v.AutoRefresh = user.Name+" "+user.LoginStatus(), actionConfirmations[query.Get("done")], !isPost
	user.Logins = v.fetchLogins(realmName, user.Name)
	v.loadSessions(realmName, &user)
	user.Groups = fetchList[wire.Membership](v.viewer, realmPath(realmName, "users/"+url.PathEscape(user.Name)+"/groups"), matchAllQuery())
	for _, kind := range wire.DeviceKinds() {
		for _, d := range fetchList[wire.Device](v.viewer, realmPath(realmName, "users/"+url.PathEscape(user.Name)+"/"+kind.Path()), matchAllQuery()) {
			user.Devices = append(user.Devices, device{d, kind})
		}
	}
	return http.StatusOK
}

func matchAllQuery() url.Values { return url.Values{"_queryFilter": {"true"}} }

// showUserNotFound fills v with a "no such user" message, users with similar names, and the logins
// attempted with that name. name may end in "…" if the login history truncated it.
func (v *view) showUserNotFound(realmName realm.Name, name string) {
	typed := strings.TrimSuffix(name, "…")
	v.Title = "No user named “" + name + "”"
	v.Subtitle = "The name is shown as it was entered. Realm " + string(realmName) + " has no user with this name."
	v.UserDetails.Similar = v.findSimilarUsers(realmName, typed, false)
	const prefixLen = 3
	if letters := []rune(typed); len(v.UserDetails.Similar) == 0 && len(letters) > prefixLen {
		v.UserDetails.Similar = v.findSimilarUsers(realmName, string(letters[:prefixLen]), false)
		slices.SortStableFunc(v.UserDetails.Similar, func(a, b userDetails) int {
			return cmp.Compare(commonPrefixLen(b.Name, typed), commonPrefixLen(a.Name, typed))
		})
	}
	v.UserDetails.Logins = v.fetchLogins(realmName, name)
}

// commonPrefixLen returns the number of leading runes that a and b have in common, ignoring case.
func commonPrefixLen(a, b string) (n int) {
	x, y := []rune(strings.ToLower(a)), []rune(strings.ToLower(b))
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}

func (v *view) fetchLogins(realmName realm.Name, name string) []logbook.Login {
	q := logbook.Query{User: name, Limit: maxLoginsPerUser}.Values()
	return fetchList[logbook.Login](v.viewer, realmPath(realmName, "realm-config/sojourn/logins"), q)
}

// loadSessions fetches the user's sessions into user.Sessions, most recently used first.
func (v *view) loadSessions(realmName realm.Name, user *userDetails) {
	filter := wire.AppendString([]byte("username eq "), user.Name)
	filter = wire.AppendString(append(filter, " and realm eq "...), string(realmName))
	var page resultPage[wire.SessionInfo]
	v.getJSON(realmPath(realmName, "sessions"), url.Values{"_queryFilter": {string(filter)}}, &page)
	user.Sessions, user.HasMoreSessions = page.Result, page.Cookie != nil
	slices.SortFunc(user.Sessions, func(a, b wire.SessionInfo) int { return b.LatestAccessTime.Compare(a.LatestAccessTime) })
}
