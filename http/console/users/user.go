package users

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/client"
	"sojourn/http/console/groups"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// userDetails is the view model of a user's page.
type userDetails struct {
	Summary

	Timeline        timeline
	Groups          []wire.Membership
	GroupUsage      wire.GroupUsage
	Devices         []device
	Providers       []wire.LinkedProvider
	Sessions        []wire.SessionInfo
	HasMoreSessions bool // the user has more sessions than are listed
	Applications    []wire.Application
	Access          wire.AccessList

	CanManage bool // the viewer may perform help desk actions on this user
	IsViewer  bool // this user is the viewer
	// Unavailable holds the names of the lists that could not be loaded.
	Unavailable map[string]bool
}

// maxSessionsPerUser limits the sessions on a user's page.
const maxSessionsPerUser = 20

// showUser shows whether a user can sign in, with everything that affects it.
func showUser(r *ui.Request) error {
	user, err := r.Client.UserWithAccount(r.Context(), r.RealmPath(), r.Query("user"))
	if client.IsStatus(err, http.StatusNotFound) {
		return showUnknownUser(r, r.Query("user"))
	}
	if err != nil {
		return err
	}
	details := userDetails{Summary: Summary{user}, IsViewer: isViewer(r, user.Name), Unavailable: map[string]bool{}}
	_, authErr := r.Raw.AuthorizeOnUser(session.Principal{Realm: r.Realm, Username: user.Name}, realm.Support)
	details.CanManage = !details.IsViewer && authErr == nil
	details.loadLists(r)
	return r.Render(ui.Page{
		Title: details.DisplayName() + " " + details.Verdict(), Template: "user", Data: details, AutoRefresh: true,
		Commands: []string{r.CommandOn("users show", []string{user.Name})},
	})
}

// Methods returns the HTTP methods that the access check offers.
func (userDetails) Methods() []string { return realm.RuleMethods() }

// loadLists fetches the lists of the user's page. A list that the viewer may not see stays empty.
func (u *userDetails) loadLists(r *ui.Request) {
	check := func(list string, err error) {
		if err != nil && r.Explain(err).Status >= http.StatusInternalServerError {
			u.Unavailable[list] = true
		}
	}
	ctx, c, realmPath := r.Context(), r.Client, r.RealmPath()
	var err error
	u.Timeline, err = fetchTimeline(r, u.Name)
	check("timeline", err)
	u.Access, err = c.UserAccess(ctx, realmPath, u.Name, wire.AccessQuery{Application: strings.TrimSpace(r.Query("application")), Method: r.Query("method")})
	check("access", err)
	u.Groups, err = c.UserGroups(ctx, realmPath, u.Name)
	if check("groups", err); len(u.Groups) > 0 {
		u.GroupUsage, err = c.UserGroupUsage(ctx, realmPath, u.Name)
		check("groups", err)
	}
	for _, kind := range wire.DeviceKinds() {
		devices, err := c.Devices(ctx, realmPath, u.Name, kind)
		check("credentials", err)
		for _, d := range devices {
			u.Devices = append(u.Devices, device{d, kind})
		}
	}
	u.Providers, err = c.UserProviders(ctx, realmPath, u.Name)
	check("credentials", err)
	u.Sessions, u.HasMoreSessions, err = fetchSessions(r, u.Name)
	if check("sessions", err); r.IsAdministrator() {
		u.Applications, err = c.UserApplications(ctx, realmPath, u.Name)
		check("applications", err)
	}
}

// fetchSessions returns up to maxSessionsPerUser sessions of a user, most recently used first, and
// whether the user has more.
func fetchSessions(r *ui.Request, username string) (sessions []wire.SessionInfo, hasMore bool, err error) {
	query := client.SessionQuery{Username: username, PageSize: maxSessionsPerUser + 1}
	for s, err := range r.Client.Sessions(r.Context(), r.RealmPath(), query) {
		if err != nil {
			return nil, false, err
		}
		if hasMore = len(sessions) == maxSessionsPerUser; hasMore {
			break
		}
		sessions = append(sessions, s)
	}
	slices.SortFunc(sessions, func(a, b wire.SessionInfo) int { return b.LatestAccessTime.Compare(a.LatestAccessTime) })
	return sessions, hasMore, nil
}

// showUnknownUser says that no user has the given name, and shows users with similar names and the
// timeline of that name, such as attempted logins or a deletion.
func showUnknownUser(r *ui.Request, name string) (err error) {
	var page struct {
		Similar  []Summary
		Timeline timeline
	}
	if page.Similar, err = findSimilar(r, name); err != nil {
		return err
	}
	if page.Timeline, err = fetchTimeline(r, name); err != nil {
		return err
	}
	return r.Render(ui.Page{Title: "No user named “" + name + "”", Template: "unknown-user", Data: page, Status: http.StatusNotFound})
}

// Verdict returns the phrase that follows the user's name in the page's heading.
func (u userDetails) Verdict() string {
	if u.MissingFactor() != nil {
		return "cannot sign in: a second factor was not imported"
	}
	if u.Access.LacksMethod && u.State().Obstacle == "" {
		return "cannot sign in: the realm has disabled passwords"
	}
	return u.State().Verdict
}

// LastFailure returns the latest attempt to get in if it has failed, because the cause may be something other than
// the account's state. It omits the refusal of an application that would now admit the user.
func (u userDetails) LastFailure() *event {
	e := u.Timeline.lastFailed(logbook.LoginEvent, logbook.RefusalEvent)
	isResolved := func(a wire.Access) bool { return a.Allowed && a.ID == e.Application }
	if e == nil || e.Kind == logbook.RefusalEvent && slices.ContainsFunc(u.Access.Applications, isResolved) {
		return nil
	}
	return e
}

// MissingFactor returns the placeholder for a second factor that an import could not migrate, if that is
// what keeps the user from signing in.
func (u userDetails) MissingFactor() *device {
	var factors []device
	for _, d := range u.Devices {
		if d.Kind != wire.RememberedDevice {
			factors = append(factors, d)
		}
	}
	if o := u.State().Obstacle; len(factors) != 1 || factors[0].ID != factor.Missing().UUID || o != "" && o != mustChange {
		return nil
	}
	return &factors[0]
}

// CodeLockEnds returns when each of the user's code lockouts ends. The key is the kind of code that was
// entered wrongly too often, such as "recovery codes".
func (u userDetails) CodeLockEnds() map[string]time.Time {
	phrases := map[string]string{
		"totp": "authenticator app codes", "recoveryCode": "recovery codes", "emailCode": "email codes", "smsCode": "SMS codes",
		"questions": "answers to security questions",
	}
	ends := map[string]time.Time{}
	for authenticator, end := range u.CodeLocks {
		ends[cmp.Or(phrases[authenticator], "one-time codes")], _ = time.Parse(time.RFC3339, end)
	}
	return ends
}

// AllowedApplications names the applications that admit the user because of a group.
func (u userDetails) AllowedApplications() string { return groups.ListApplications(u.GroupUsage) }

// Addresses returns the user's email addresses.
func (u userDetails) Addresses() []string { return u.profile().Values(identity.AttributeEmail) }

// IsVerified reports whether one of the user's email addresses is verified.
func (u userDetails) IsVerified(address string) bool { return u.profile().EmailVerified(address) }

// Value returns the first value of an attribute.
func (u userDetails) Value(attribute string) string { return u.profile().FirstValue(attribute) }

// device is one of a user's registered devices, together with its kind.
type device struct {
	wire.Device

	Kind wire.DeviceKind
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
