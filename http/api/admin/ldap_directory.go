package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Directories connects to LDAP directories that need not be stored. Its arguments are valid documents of
// realm.KindLDAPDirectory.
type Directories interface {
	// Test runs the checks of "sojourn ldap test". user may be empty.
	Test(ctx context.Context, d realm.Document, user string) (wire.LDAPTest, error)
	// Lookup returns a user, or identity.ErrNotFound.
	Lookup(ctx context.Context, d realm.Document, user string) (identity.Identity, error)
}

// testDirectory tests the LDAP directory in the request's body, as if that were stored.
func (c Config) testDirectory(r *api.Request) error {
	body, err := prepareTest(r, c.Service, realm.KindLDAPDirectory)
	if err != nil {
		return err
	}
	result, err := c.Directories.Test(r.Context(), realm.Document{Realm: r.Realm, Body: body}, r.Query.Get("user"))
	if err != nil {
		return err
	}
	return api.WriteJSON(r, result)
}

// checkDirectoryLockout refuses a change of the top-level realm's LDAP directory unless an administrator remains: the user
// in the parameter administrator, or else the caller. The operator and service clients keep their own access, so they are
// checked only if they set that parameter or keepAccess.
func (c Config) checkDirectoryLockout(r *api.Request, tx *config.Tx) error {
	writes := tx.Writes()
	i := slices.IndexFunc(writes, func(w config.Write) bool { return w.Kind == realm.KindLDAPDirectory && w.Realm == realm.Root })
	name := r.Query.Get("administrator")
	if i < 0 || r.IsAutomated() && name == "" && r.Query.Get("keepAccess") != "true" {
		return nil
	}
	if !r.IsAutomated() {
		caller, err := r.CallerSession()
		if err != nil {
			return err
		}
		name = cmp.Or(name, caller.Principal.Username)
	}
	problem, err := c.explainNoAdministrator(r, tx, writes[i].DocumentWrite(), name)
	if err != nil || problem == "" {
		return err
	}
	return api.Error{Status: http.StatusUnprocessableEntity, Message: "Nothing was changed, because the top-level realm could be left without an administrator: " + problem}
}

// explainNoAdministrator returns why the named user could not sign in as an administrator after w, or "".
func (c Config) explainNoAdministrator(r *api.Request, tx *config.Tx, w realm.DocumentWrite, name string) (problem string, err error) {
	if name == "" {
		return "name one in the parameter administrator", nil
	}
	layers, err := c.Service.Layers(r.Context(), tx, realm.Root)
	if err != nil {
		return "", err
	}
	settings, _ := layers.Settings() // the service refuses new errors
	var user identity.Identity
	store := "the LDAP directory"
	if w.Delete {
		store = "the embedded store"
		user, err = c.Users.Identity(r.Context(), realm.Root, name)
	} else {
		user, err = c.Directories.Lookup(r.Context(), w.Document, name)
	}
	switch {
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return fmt.Sprintf("%s has no unique user %.80q, so name another administrator", store, name), nil
	case err != nil:
		return "", err
	case user.Role(settings.Roles) != realm.Administrator:
		return fmt.Sprintf("%.80q is not one in %s, so first add one of that user's groups to the setting roles.administrators", name, store), nil
	case account.IsBlocked(user, r.Now), !account.HasFirstFactor(user, &settings, c.SignIn.CanSendEmail(), realm.Enabled):
		return fmt.Sprintf("%.80q is disabled or locked in %s, or has no enabled way to sign in", name, store), nil
	}
	return "", nil
}
