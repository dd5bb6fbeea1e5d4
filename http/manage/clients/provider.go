package clients

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// EnsureOpenIDProvider enables OpenID Connect for a realm if it is not enabled yet. If the realm is
// already set up and shows a consent page to all users, a note says how to turn that page off,
// unless skipConsentHint is true.
func EnsureOpenIDProvider(ctx context.Context, c *client.Client, realmPath string, skipConsentHint bool) ([]Note, error) {
	err := createOpenIDProvider(ctx, c, realmPath)
	if err == nil {
		return []Note{{Text: fmt.Sprintf("enabled OpenID Connect for realm %s (see: sojourn realms get %[1]s %s)", realmPath, realm.DocumentProvider)}}, nil
	}
	if !client.IsStatus(err, http.StatusConflict) {
		return nil, fmt.Errorf("enable OpenID Connect for realm %s: %w", realmPath, err)
	}
	if skipConsentHint {
		return nil, nil
	}
	return noteRequiredConsent(ctx, c, realmPath)
}

// noteRequiredConsent returns a note if the realm shows the consent page for all clients.
func noteRequiredConsent(ctx context.Context, c *client.Client, realmPath string) ([]Note, error) {
	raw, err := c.Settings(ctx, realmPath, realm.DocumentProvider)
	if err != nil {
		return nil, fmt.Errorf("read %s of realm %s: %w", realm.DocumentProvider, realmPath, err)
	}
	current, err := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentProvider: raw}}.Settings()
	if err != nil || current.Provider.AllowSkipConsent {
		return nil, nil
	}
	return []Note{{
		Text:    fmt.Sprintf("users will see a consent page, because realm %s requires it. To let clients skip it, run:", realmPath),
		Command: []string{"realms", "set", realmPath, realm.DocumentProvider, "consent.clientsCanSkipConsent=true"},
	}}, nil
}

// defaultRefreshMaxSeconds is the absolute refresh token lifetime of a new OpenID provider: 30 days.
const defaultRefreshMaxSeconds = 30 * 24 * 60 * 60

// createOpenIDProvider enables OpenID Connect for a realm by creating its OpenID provider settings.
// It returns an error with status 409 if the settings already exist.
func createOpenIDProvider(ctx context.Context, c *client.Client, realmPath string) error {
	body, err := json.Marshal(attributes{
		"consent":              {"clientsCanSkipConsent": true},
		"advancedOAuth2Config": {"supportedScopes": defaultScopes()},
		"advancedOIDCConfig":   {"alwaysAddClaimsToToken": true}, // many applications never call the userinfo endpoint
		groupSojourn:           {"scopeClaim": "string", "subject": "id", "offlineAccess": true, "refreshTokenMaxLifetime": defaultRefreshMaxSeconds},
		"deviceCodeConfig":     {"deviceUserCodeCharacterSet": realm.RecommendedUserCodeCharacters},
		"coreOIDCConfig":       {"supportedClaims": strings.Fields("sub name given_name family_name preferred_username zoneinfo locale email email_verified groups")},
	})
	if err != nil {
		return err
	}
	return c.CreateSettings(ctx, realmPath, realm.DocumentProvider, body)
}
