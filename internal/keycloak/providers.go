package keycloak

import (
	"encoding/json"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// translateProvider translates an identity provider. Its name is Keycloak's alias, to which the
// imported users are linked.
func (t *translator) translateProvider(provider object) {
	alias, config := provider.text("alias"), provider.child("config")
	body := map[string]any{"clientId": config.text("clientId"), "enabled": provider.flag("enabled", true), "trustEmail": provider.flag("trustEmail", false)}
	kind := provider.text("providerId")
	providerType := translateProviderType(kind, config, body)
	if providerType == "" {
		t.leaveOut(`identity provider %s: Sojourn has no type %s; if it offers OpenID Connect, add it under the same name with "sojourn providers add"`, alias, kind)
		return
	}
	body["_type"] = map[string]string{"_id": providerType}
	if title := provider.text("displayName"); title != "" {
		body["uiConfig"] = map[string]string{"buttonDisplayName": title}
	}
	secret, obstacle := config.secret("clientSecret"), ""
	if secret != "" {
		body[realm.ProviderSecretAttribute] = secret
	}
	switch {
	case provider.flag("linkOnly", false):
		obstacle = "Keycloak used it only for linking accounts"
	case config.flag("filteredByClaim", false), provider.text("postBrokerLoginFlowAlias") != "":
		obstacle = "its claim filter or post-login flow may restrict access"
	case secret == "":
		obstacle = "the export lacks its client secret"
	}
	if obstacle != "" {
		body["enabled"] = false
	}
	encoded, err := json.Marshal(body)
	if err == nil {
		_, err = realm.DecodeIdentityProvider(alias, encoded)
	}
	if err != nil {
		t.leaveOut("identity provider %s: %v", alias, err)
		return
	}
	if obstacle != "" {
		t.warn(`identity provider %s is disabled, because %s: complete and enable it with "sojourn providers set"`, alias, obstacle)
	}
	provider.ignore("internalId", "updateProfileFirstLoginMode")
	config.ignore("useJwksUrl", "validateSignature", "pkceEnabled", "pkceMethod") // Sojourn always does these
	t.leaveOutAll("settings of identity provider "+alias, slices.Concat(provider.unread(), config.unread()))
	if len(t.Providers) == 0 {
		t.warn(`register the redirect URI from "sojourn providers list" at each identity provider; only linked users can sign in there until you add the journey provider-registration`)
	}
	t.Providers = append(t.Providers, Document{alias, body})
}

// translateProviderType returns Sojourn's type for Keycloak's providerId, or "" if there is none. It
// adds the settings of that type to body.
func translateProviderType(kind string, config object, body map[string]any) string {
	switch kind {
	case "google":
		if domains := config.text("hostedDomain"); domains != "" && domains != "*" {
			body["allowedDomains"] = strings.FieldsFunc(domains, func(r rune) bool { return r == ',' || r == ' ' })
		} else {
			config.read["hostedDomain"] = false
		}
		return realm.TypeGoogle
	case "microsoft":
		if tenant := config.text("tenantId"); tenant != "" {
			body["authorizationEndpoint"], body["tokenEndpoint"] = realm.MicrosoftEndpoints(tenant)
		}
		return realm.TypeMicrosoft
	case "github":
		if config.text("baseUrl") != "" { // the user IDs of GitHub Enterprise Server belong to other people at github.com
			return ""
		}
		return realm.TypeGitHub
	case "facebook":
		return realm.TypeFacebook
	case "gitlab":
		body["issuer"] = "https://gitlab.com"
		return realm.TypeOIDC
	case "oidc", "keycloak-oidc":
		translateOIDCProvider(config, body)
		return realm.TypeOIDC
	}
	return ""
}

func translateOIDCProvider(config object, body map[string]any) {
	for from, to := range map[string]string{
		"issuer": "issuer", "authorizationUrl": "authorizationEndpoint", "tokenUrl": "tokenEndpoint", "userInfoUrl": "userInfoEndpoint", "jwksUrl": "jwksUriEndpoint",
	} {
		if value := config.text(from); value != "" {
			body[to] = value
		}
	}
	if issuer, isKeycloak := strings.CutSuffix(config.text("tokenUrl"), "/protocol/openid-connect/token"); isKeycloak && body["issuer"] == nil {
		body["issuer"] = issuer
	}
	if scopes := strings.Fields(config.text("defaultScope")); len(scopes) > 0 {
		body["scopes"] = append([]string{"openid"}, slices.DeleteFunc(scopes, func(scope string) bool { return scope == "openid" })...)
	}
	if method := config.text("clientAuthMethod"); method != "" {
		body["clientAuthenticationMethod"] = strings.ToUpper(method)
	}
}
