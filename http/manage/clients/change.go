package clients

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"sojourn/http/client"
	"sojourn/internal/realm"
)

// DefaultSecretGrace is how long the old secret stays valid after a rotation, by default.
const DefaultSecretGrace = 24 * time.Hour

// Change applies the options to an OAuth client. After a concurrent change, it applies them to the
// newly stored client.
func Change(ctx context.Context, c *client.Client, realmPath, id string, o Options) (notes []Note, err error) {
	err = client.RetryOnConflict(ctx, func() (err error) {
		notes, err = ChangeRevision(ctx, c, realmPath, id, "", o)
		return err
	})
	return notes, err
}

// ChangeRevision is like Change, but fails with status 412 unless the client still has the given
// revision. An empty revision stands for the one that ChangeRevision reads, and matches any in the
// other functions.
func ChangeRevision(ctx context.Context, c *client.Client, realmPath, id, revision string, o Options) ([]Note, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	app, err := Get(ctx, c, realmPath, id)
	if err != nil {
		return nil, err
	}
	if o.grantsRole() && (app.Public || !slices.Contains(app.GrantTypes, "client_credentials")) {
		return nil, errRoleNeedsService
	}
	if app.Public && o.Secret != nil {
		return nil, errSecretOfPublicClient
	}
	if err := o.checkSupport(ctx, c); err != nil {
		return nil, err
	}
	patch := o.buildAttributes()
	if app.Public && o.Redirects != nil {
		derived := extractOrigins(app.Redirects)
		added := slices.DeleteFunc(slices.Clone(app.Origins), func(origin string) bool { return slices.Contains(derived, origin) })
		origins := append(extractOrigins(o.Redirects), added...)
		slices.Sort(origins)
		patch.set(groupAdvanced, "javascriptOrigins", slices.Compact(origins))
	}
	grants := o.changeGrantTypes(app.GrantTypes)
	if (app.Device || app.PasswordGrant) && len(app.Redirects) == 0 && len(o.Redirects) > 0 && !slices.Contains(grants, "authorization_code") {
		grants = slices.Insert(grants, 0, "authorization_code") // the first redirect URI of such a client would otherwise have no effect
	}
	if !slices.Equal(grants, app.GrantTypes) {
		patch.set(groupAdvanced, "grantTypes", grants)
	}
	if err := sendPatch(ctx, c, app, cmp.Or(revision, app.Revision), patch, 0); err != nil {
		return nil, err
	}
	if o.PasswordGrant != nil { // the change has ended the warning about that grant
		if app, err = Get(ctx, c, realmPath, id); err != nil {
			return nil, err
		}
	}
	var notes []Note
	for _, setting := range app.Ineffective {
		notes = append(notes, warningf("client %s: %s", id, setting))
	}
	if o.BackchannelLogout != nil {
		app.BackchannelLogout = *o.BackchannelLogout
	}
	if o.Consent != nil && !*o.Consent {
		hint, _ := noteRequiredConsent(ctx, c, realmPath) // the change is stored, so an error only loses the hint
		notes = append(notes, hint...)
	}
	notes = append(notes, WarnOfLogoutProblems(ctx, c, app)...)
	return append(notes, o.WarnOfMissingReferences(ctx, c, realmPath)...), nil
}

// RotateSecret gives a confidential client a new secret, and returns the client with that secret.
// The old secret stays valid for keepOld.
func RotateSecret(ctx context.Context, c *client.Client, realmPath, id, revision string, keepOld time.Duration) (Client, error) {
	app, err := Get(ctx, c, realmPath, id)
	if err != nil {
		return Client{}, err
	}
	if app.Public {
		return Client{}, fmt.Errorf("client %s is public and has no secret; to get one, remove the client and add it without --public", id)
	}
	app.Secret = rand.Text()
	return app, sendPatch(ctx, c, app, revision, attributes{groupCore: {"userpassword": app.Secret}}, keepOld)
}

func sendPatch(ctx context.Context, c *client.Client, app Client, revision string, patch attributes, keepOldSecret time.Duration) error {
	raw, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	return wrapError("change", app.Realm, app.ID, c.ChangeOAuthClientIfMatch(ctx, app.Realm, app.ID, revision, raw, keepOldSecret))
}

// Remove deletes an OAuth client, whether it registered itself or an administrator added it.
func Remove(ctx context.Context, c *client.Client, realmPath, id, revision string) error {
	if realm.IsRegistrationID(id) {
		if err := c.DeleteRegistration(ctx, realmPath, id); !client.IsStatus(err, http.StatusNotFound) {
			return wrapError("remove", realmPath, id, err)
		}
	}
	return wrapError("remove", realmPath, id, c.DeleteOAuthClientIfMatch(ctx, realmPath, id, revision))
}
