package users

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/client"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// userDetails is the view model of a user's page.
type userDetails struct {
	Summary

	Groups          []wire.Membership
	Logins          logins.Table
	Sessions        []wire.SessionInfo
	HasMoreSessions bool // the user has more sessions than are listed
	Devices         []device
	CanManage       bool // the viewer may perform help desk actions on this user
	IsViewer        bool // this user is the viewer
	IsIncomplete    bool // some of the lists could not be loaded
}

// device is one of a user's registered devices, together with its kind.
type device struct {
	wire.Device

	Kind wire.DeviceKind
}

// Limits on the lists of a user's page.
const (
	maxLoginsPerUser   = 20
	maxSessionsPerUser = 20
)

func (u userDetails) mustChangePassword() bool {
	return slices.ContainsFunc(u.Attributes["pwdReset"], func(value string) bool { return strings.EqualFold(value, "TRUE") })
}

// CodeLockEnds maps each authenticator that is locked after wrong codes to the end of its lockout.
func (u userDetails) CodeLockEnds() map[string]time.Time {
	ends := map[string]time.Time{}
	for authenticator, end := range u.CodeLocks {
		ends[authenticator], _ = time.Parse(time.RFC3339, end)
	}
	return ends
}

// LoginStatus returns a phrase that says whether the user can sign in and, if not, why. The page's
// heading shows it after the username.
func (u userDetails) LoginStatus() string {
	switch {
	case u.isDisabled():
		return "cannot sign in: the account is disabled"
	case u.LockedUntil != "":
		return "cannot sign in: the account is locked after wrong passwords"
	case len(u.CodeLocks) > 0:
		return "may be unable to sign in: an authenticator is locked"
	case u.mustChangePassword():
		return "can sign in, but must then choose a new password"
	}
	return "can sign in"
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
func (u userDetails) LastFailure() *logins.Row {
	if len(u.Logins.Rows) == 0 || u.Logins.Rows[0].Reason == "" {
		return nil
	}
	return &u.Logins.Rows[0]
}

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

func isViewer(r *ui.Request, username string) bool {
	return api.IsSessionOf(r.Viewer, session.Principal{Realm: r.Realm, Username: username})
}

// showUser shows whether a user can sign in, with the user's logins, sessions and devices.
func showUser(r *ui.Request) error {
	user, err := r.Client.User(r.Context(), r.RealmPath(), r.Query("user"))
	if client.IsStatus(err, http.StatusNotFound) {
		return showUnknownUser(r, r.Query("user"))
	}
	if err != nil {
		return err
	}
	details := userDetails{Summary: Summary{user}, IsViewer: isViewer(r, user.Name)}
	_, authErr := r.Raw.AuthorizeOnUser(session.Principal{Realm: r.Realm, Username: user.Name}, realm.Support)
	details.CanManage = !details.IsViewer && authErr == nil
	details.loadLists(r)
	return r.Render(ui.Page{
		Title: user.Name + " " + details.LoginStatus(), Template: "user", Data: details, AutoRefresh: true,
		Commands: []string{r.Command("users", "show", user.Name)},
	})
}

// loadLists fetches the user's logins, groups, devices and sessions. A list that the viewer may not
// see stays empty.
func (u *userDetails) loadLists(r *ui.Request) {
	check := func(err error) {
		u.IsIncomplete = u.IsIncomplete || err != nil && r.Explain(err).Status >= http.StatusInternalServerError
	}
	var err error
	u.Logins, err = fetchLogins(r, u.Name)
	check(err)
	u.Groups, err = r.Client.UserGroups(r.Context(), r.RealmPath(), u.Name)
	check(err)
	for _, kind := range wire.DeviceKinds() {
		devices, err := r.Client.Devices(r.Context(), r.RealmPath(), u.Name, kind)
		check(err)
		for _, d := range devices {
			u.Devices = append(u.Devices, device{d, kind})
		}
	}
	for s, err := range r.Client.Sessions(r.Context(), r.RealmPath(), client.SessionQuery{Username: u.Name}) {
		check(err)
		if u.HasMoreSessions = len(u.Sessions) == maxSessionsPerUser; err != nil || u.HasMoreSessions {
			break
		}
		u.Sessions = append(u.Sessions, s)
	}
	slices.SortFunc(u.Sessions, func(a, b wire.SessionInfo) int { return b.LatestAccessTime.Compare(a.LatestAccessTime) })
}

// showUnknownUser says that no user has the given name, and shows users with similar names and the
// logins that were attempted with that name.
func showUnknownUser(r *ui.Request, name string) (err error) {
	var page struct {
		Similar []Summary
		Logins  logins.Table
	}
	if page.Similar, err = findSimilar(r, name); err != nil {
		return err
	}
	if page.Logins, err = fetchLogins(r, name); err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "No user named “" + name + "”", Template: "unknown-user", Data: page, Status: http.StatusNotFound})
}

func fetchLogins(r *ui.Request, username string) (logins.Table, error) {
	found, err := r.Client.Logins(r.Context(), logbook.Query{Within: r.RealmPath(), User: username, Limit: maxLoginsPerUser})
	return logins.NewTable(r, found, false), err
}
