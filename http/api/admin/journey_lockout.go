package admin

import (
	"slices"

	"sojourn/http/adminlockout"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// previewJourneyDeletion responds with how deleting a journey would affect administrators.
func (c Config) previewJourneyDeletion(r *api.Request, h *journeyhistory.History, name string) error {
	if _, revision := h.Journey(name); revision == "" {
		return realm.ErrNoDocument
	}
	lockout, err := c.checkJourneyLockout(r, h, name, []realm.DocumentWrite{{Document: realm.Document{Kind: realm.KindTree, Realm: r.Realm, ID: name}, Delete: true}})
	if err != nil {
		return err
	}
	return api.WriteJSON(r, lockout)
}

// checkJourneyLockout returns how writes, which change the named journey, would affect administrators.
func (c Config) checkJourneyLockout(r *api.Request, h *journeyhistory.History, name string, writes []realm.DocumentWrite) (lockout changelog.Lockout, err error) {
	rule := adminlockout.Rule{Settings: r.Settings, Types: c.NodeTypes}
	isOwnRealm := callerBelongsTo(r, r.Realm)
	if isOwnRealm {
		caller, err := r.CallerSession()
		if err != nil {
			return lockout, err
		}
		rule.SessionJourneys = caller.Trees
	}
	before, after, changed := h.SimulateWrites(rule.SignInJourneys(), writes)
	if len(changed) == 0 || !isOwnRealm && !c.mayHaveAdministrators(r) {
		return lockout, nil
	}
	lockout = rule.Check(before, after, changed)
	lockout.UndoVersion, err = h.CurrentVersion(name)
	return lockout, err
}

// mayHaveAdministrators reports whether the request's realm has administrators of its own. It assumes so if
// groups grant the role, or if the users are too many or cannot be read.
func (c Config) mayHaveAdministrators(r *api.Request) bool {
	if len(r.Settings.Roles.Administrators) > 0 {
		return true
	}
	users, err := c.Users.Identities(r.Context(), r.Realm, "", maxCountedUsers+1)
	return err != nil || len(users) > maxCountedUsers || slices.ContainsFunc(users, identity.Identity.IsAdmin)
}
