package amimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"sojourn/http/changelog"
	"sojourn/http/manage/migration"
	"sojourn/internal/realm"
	"sojourn/internal/shellword"
)

// findCurrentLogin sets currentLogin. That of the top-level realm counts even if it stops the test users.
func (t *transfer) findCurrentLogin(ctx context.Context) error {
	if t.target != realm.Root && !t.isStored(t.realmKey()) {
		return nil
	}
	outcome, err := t.send(ctx, nil, true)
	for _, login := range outcome.Logins {
		if login.Result != changelog.LoginFails || t.target == realm.Root {
			t.currentLogin = login.Journey
			t.keepsAccess = true
			t.didLoginWork = login.Result == changelog.LoginWorks && login.Reason == ""
		}
	}
	return err
}

// locksOut reports whether the administrators of the top-level realm could be unable to use a default login.
func (t *transfer) locksOut(login changelog.LoginTrial) bool {
	return t.target == realm.Root && t.currentLogin != "" && (login.Result != changelog.LoginWorks || login.Reason != "")
}

// changesLogin reports whether an outcome changes the current default login, or something that it needs.
func (t *transfer) changesLogin(outcome changelog.Outcome, owners map[key][]*unit) bool {
	parts := slices.Clone(t.ownersOf(changelog.Address{Kind: string(realm.KindTree), ID: t.currentLogin}, owners))
	for i := 0; i < len(parts); i++ {
		for _, needed := range parts[i].needs {
			if !slices.Contains(parts, needed) {
				parts = append(parts, needed)
			}
		}
	}
	for _, change := range outcome.Changes {
		for _, o := range change.Objects {
			if slices.ContainsFunc(owners[key{kind: realm.DocumentKind(o.Kind), id: o.ID}], func(u *unit) bool { return slices.Contains(parts, u) }) {
				return true
			}
		}
	}
	return false
}

// keepLogin retains the realm's default login if the export's would not work, and reports whether it does so.
func (t *transfer) keepLogin(login changelog.LoginTrial) bool {
	u := t.byKey[authenticationKey()]
	if u == nil || u.Status != "" || t.currentLogin == "" || t.hasKeptLogin || login.Journey == t.currentLogin || login.Result != changelog.LoginFails && !t.locksOut(login) {
		return false
	}
	u.body["core"] = decodeObject(t.stored[u.key].Body)["core"]
	t.hasKeptLogin = true
	t.reportLogin(login, fmt.Sprintf("the default login remains %q, because administrators or users might be unable to sign in: %s", t.currentLogin, login.Reason))
	return true
}

// reportLogin adds the blocker for a default login that does not work.
func (p *plan) reportLogin(login changelog.LoginTrial, reason string) {
	item := migration.Item{Kind: "default login", Name: login.Journey, Status: migration.Blocked, Reason: reason}
	choose := "sojourn realms set " + shellword.Quote(string(p.target)) + " authentication core.orgConfig=NAME"
	source := cmp.Or(p.byKey[key{kind: realm.KindTree, id: login.Journey}], p.byKey[key{kind: realm.KindAuthChain, id: login.Journey}])
	settings := p.byKey[authenticationKey()]
	isLogin := func(u *unit) bool {
		return (u.kind == realm.KindTree || u.kind == realm.KindAuthChain) && u.Status != migration.Blocked && u.Status != migration.Unused
	}
	switch {
	case settings != nil && settings.Status == migration.Blocked:
		item.Next = "Resolve the blocker of the authentication settings, and import again."
	case source != nil && source.Status == migration.Blocked:
		item.Next = fmt.Sprintf("Resolve the blocker of the %s %q, and import again.", source.Kind, source.Name)
	case source != nil || p.isStored(key{kind: realm.KindTree, id: login.Journey}):
		item.Next = "Try it in the console's journey editor. When it works, make it the default with: " + choose
	case login.Journey == realm.DefaultSettings().DefaultTree && !slices.ContainsFunc(p.units, isLogin):
		item.Next = "The export lacks it. Export the realm's authentication settings, journeys and chains too, or add the built-in one with: " + p.command("journeys", "add", "login")
	case settings == nil:
		item.Next = "The export lacks the realm's authentication settings. Export them too, or choose a journey with: " + choose
	case login.Journey == stockChain:
		item.Next = "The export lacks it. " + p.howToSupplyStockChain()
	default:
		item.Next = "The export lacks it. Export the realm's journeys and chains too, or choose another journey with: " + choose
	}
	p.report(item)
}

// avoidLockout withdraws the new default login, or else the change of the current one, and reports whether there was one.
func (t *transfer) avoidLockout(reason string, owners map[key][]*unit) bool {
	if name := t.exportedDefault(); name != "" && t.keepLogin(changelog.LoginTrial{Journey: name, Result: changelog.LoginFails, Reason: reason}) {
		return true
	}
	culprits := t.ownersOf(changelog.Address{Kind: string(realm.KindTree), ID: t.currentLogin}, owners)
	for _, u := range culprits {
		u.block(reason, "Import the realm under another name, or give this login another name.")
	}
	return len(culprits) > 0
}

func (t *transfer) warnAboutNewLogin(login *changelog.LoginTrial) {
	if u := t.byKey[authenticationKey()]; u != nil && login != nil && t.currentLogin != "" && login.Journey != t.currentLogin {
		u.warn(fmt.Sprintf("the default login changes from %q to %q, also for administrators; the parameter service still selects the former", t.currentLogin, login.Journey))
	}
}
