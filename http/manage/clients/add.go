package clients

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"sojourn/http/client"
	"sojourn/internal/realm"
)

// newJWTLifetimeSeconds is the access token lifetime of a client that is added with JWT access
// tokens. It is short because an API that verifies JWTs itself does not learn of logouts.
const newJWTLifetimeSeconds = 300

// A Registration describes an OAuth client to add.
type Registration struct {
	ID string
	Options
	// Public creates a client without a secret. Service creates a machine-to-machine client that
	// uses the client credentials grant.
	Public, Service bool
}

// Check returns an *OptionError if the registration is invalid.
func (r Registration) Check() error {
	switch err := realm.CheckClientID(r.ID); {
	case err != nil:
		return &OptionError{Err: err}
	case r.Service == (len(r.Redirects) > 0 || valueOf(r.Device) || valueOf(r.PasswordGrant)):
		return optionErrorf("", "pass either --redirect URL, --device or --password-grant, which you can combine, or --service; the application's documentation gives its redirect URI (callback URL)")
	case r.Service && (r.Public || valueOf(r.Consent) || valueOf(r.RequireMFA) || len(r.Groups) > 0):
		return optionErrorf("", "a --service client has a secret and no users: omit --public, --consent, --group and --require-mfa")
	case r.grantsRole() && !r.Service:
		return errRoleNeedsService
	case r.Public && r.Secret != nil:
		return errSecretOfPublicClient
	}
	return r.Options.Check()
}

// buildClient returns the attributes of the new client, and its secret if that is generated.
func (r Registration) buildClient() (body attributes, secret string) {
	grants := r.changeGrantTypes([]string{"refresh_token"})
	if len(r.Redirects) > 0 {
		grants = slices.Insert(grants, 0, "authorization_code")
	}
	if r.Service {
		grants = []string{"client_credentials"}
	} else if len(r.Scopes) == 0 {
		r.Scopes = defaultScopes()
	}
	body = r.buildAttributes()
	body.set(groupAdvanced, "grantTypes", grants)
	body.set(groupAdvanced, "isConsentImplied", !valueOf(r.Consent))
	if valueOf(r.JWT) && r.AccessTokenLifetime == nil {
		body.set(groupCore, "accessTokenLifetime", newJWTLifetimeSeconds)
	}
	if r.Public {
		body.set(groupCore, "clientType", "Public")
		body.set(groupAdvanced, "javascriptOrigins", extractOrigins(r.Redirects))
	} else if r.Secret == nil {
		secret = rand.Text()
		body.set(groupCore, "userpassword", secret)
	}
	return body, secret
}

// Add registers an OAuth client, and returns it with its generated secret. It enables OpenID Connect
// for the realm if necessary. The notes are valid even if Add returns an error.
func Add(ctx context.Context, c *client.Client, realmPath string, r Registration) (Client, []Note, error) {
	if err := r.Check(); err != nil {
		return Client{}, nil, err
	}
	if err := r.checkSupport(ctx, c); err != nil {
		return Client{}, nil, err
	}
	notes, err := EnsureOpenIDProvider(ctx, c, realmPath, valueOf(r.Consent) || len(r.Redirects) == 0)
	if err != nil {
		return Client{}, nil, err
	}
	body, secret := r.buildClient()
	if err := createClient(ctx, c, realmPath, r.ID, body); err != nil {
		return Client{}, notes, err
	}
	notes = append(notes, r.WarnOfMissingReferences(ctx, c, realmPath)...)
	created, err := Get(ctx, c, realmPath, r.ID)
	created.Secret = secret
	return created, append(notes, WarnOfLogoutProblems(ctx, c, created)...), err
}

// defaultScopes returns the scopes that a new OAuth client may request by default. The list covers
// what applications commonly request, because requesting a scope that is not allowed fails the
// login.
func defaultScopes() []string {
	return []string{"openid", "profile", "email", "groups", "offline_access"}
}

func createClient(ctx context.Context, c *client.Client, realmPath, id string, body attributes) error {
	fields := map[string]any{"_id": id}
	for group, values := range body {
		fields[group] = values
	}
	raw, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	err = c.CreateOAuthClient(ctx, realmPath, raw)
	if client.IsStatus(err, http.StatusConflict) { // also the status of a setting that an upgrade in progress does not allow yet
		if _, readErr := c.OAuthClient(ctx, realmPath, id); !client.IsStatus(readErr, http.StatusNotFound) {
			return fmt.Errorf("realm %s %w %q: change it with \"sojourn clients set\" or \"sojourn clients rotate-secret\"", realmPath, ErrExists, id)
		}
	}
	if err != nil {
		return fmt.Errorf("add client %s to realm %s: %w", id, realmPath, err)
	}
	return nil
}
