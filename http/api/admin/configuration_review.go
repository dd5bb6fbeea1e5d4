package admin

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/chain"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// applyReview finds the effects of applying a configuration that are valid, but probably not intended.
type applyReview struct {
	Config

	r           *api.Request
	tx          *config.Tx
	triesLogins bool

	warnings []config.Problem
	trials   []loginTrial
}

func (a *applyReview) warnf(about config.Address, format string, args ...any) {
	a.warnings = append(a.warnings, config.Problem{Address: about, Err: fmt.Errorf(format, args...)})
}

// run reviews the writes in the given realms. With the parameter keepAccess, it refuses a certain lockout.
func (a *applyReview) run(realms []realm.Name) error {
	for _, name := range realms {
		if err := cmp.Or(a.reviewLogins(name), a.reviewDocuments(name)); err != nil {
			return err
		}
	}
	return nil
}

func (a *applyReview) reviewLogins(name realm.Name) error {
	ctx := a.r.Context()
	layers, err := a.Service.Layers(ctx, a.tx, name)
	if err != nil {
		return err
	}
	effective, _ := layers.Settings() // the service refuses new errors
	about := config.Address{Kind: realm.KindTree, Realm: name, ID: effective.DefaultTree}
	get := a.tx.Getter(ctx)
	if _, err = get(about.Kind, name, about.ID); errors.Is(err, realm.ErrNoDocument) {
		_, err = a.SignIn.Derived(effective.SignIn).Find(get, name, about.ID)
	}
	if errors.Is(err, realm.ErrNoDocument) || errors.Is(err, chain.ErrUnusable) {
		a.warnf(about, `the realm lacks this default journey, so its login page does not work: add it, for example with "sojourn journeys add login"`)
	} else if err != nil {
		return err
	}
	if a.triesLogins {
		trial, err := a.prepareTrial(name, layers, &effective)
		if err != nil {
			return err
		}
		a.trials = append(a.trials, trial)
	}
	service, err := a.newJourneysService(a.r, name)
	if err != nil {
		return err
	}
	lockout, err := service.CheckLockout(ctx, a.tx, &effective, a.r.Query.Get("keepAccess") == "true")
	if len(lockout.Problems) > 0 {
		about.ID = lockout.Journeys[0]
		a.warnf(about, "administrators may be unable to sign in: %s", strings.Join(lockout.Problems, "; "))
	}
	return err
}

func (a *applyReview) reviewDocuments(name realm.Name) error {
	stored, err := a.tx.Documents(a.r.Context(), realm.KindScript, name)
	libraries := decodeScripts(stored)
	for _, w := range a.tx.Writes() {
		switch {
		case w.Kind == realm.KindRealm && w.ID == string(name):
			a.reviewAliases(w)
		case w.Realm != name:
		case w.Kind == realm.KindClient && w.After == nil:
			if c, _ := settings.DecodeStoredClient(w.ID, w.Before); c.Role > realm.User { // an invalid value does not affect the others
				a.warnf(w.Address(), "it has the role %s, so whatever uses it loses access, possibly this command", c.Role)
			}
		case w.Kind == realm.KindScript && w.After != nil:
			s, _ := tree.DecodeScript(w.After)                        // the service has accepted it
			problems, _ := a.CheckScript(a.r.Context(), s, libraries) // a script is stored even if it cannot be checked
			for _, problem := range problems {
				a.warnf(w.Address(), "%w", problem)
			}
		default:
			err = cmp.Or(err, a.reviewGroups(w))
		}
	}
	return err
}

// reviewAliases warns of a new alias that is the host of the request.
func (a *applyReview) reviewAliases(w config.Write) {
	hasHost := func(body []byte) bool {
		_, owner := realm.FindAliasConflict(realm.Root, []string{a.r.HTTP.Host}, []realm.Document{{Kind: w.Kind, Realm: w.Realm, ID: w.ID, Body: body}})
		return owner != ""
	}
	if hasHost(w.After) && !hasHost(w.Before) {
		a.warnf(w.Address(), "%s is an alias of this realm, so the administrators of the top-level realm must add ?realm=/ to sign in there", a.r.HTTP.Host)
	}
}

// reviewGroups warns of a rule for a group that the realm does not define, because a misspelled one applies to no one.
func (a *applyReview) reviewGroups(w config.Write) error {
	listGroups := a.Service.Kinds.Of(w.Kind).Groups
	if listGroups == nil {
		return nil
	}
	for _, list := range listGroups(w.DocumentWrite().Document) {
		for _, group := range list.Names {
			_, err := a.tx.Document(a.r.Context(), realm.KindGroup, w.Realm, realm.GroupKey(group))
			if errors.Is(err, realm.ErrNoDocument) && !list.Assigns {
				a.warnf(w.Address(), "%s: the realm defines no group %.80q", list.Path[len(list.Path)-1], group)
			} else if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return err
			}
		}
	}
	return nil
}
