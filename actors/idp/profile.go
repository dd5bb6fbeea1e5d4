package idp

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

const (
	claimEmail         = "email"
	claimEmailVerified = "email_verified"
	// claimUnverifiedEmail replaces the claim "email" if the provider has not verified the address.
	// Journeys and PingAM's scripts find accounts by "email", so an unverified address would allow
	// account takeover.
	claimUnverifiedEmail = "unverified_email"
)

// IdentityFromClaims builds the user's federated identity from an identity provider's claims. It
// fails if the configured subject claim is missing. For a user whom the provider's restriction
// excludes, the identity has NotAllowed set and no groups.
func IdentityFromClaims(req node.RedeemCredential, claims map[string]any) (v node.FederatedIdentity, err error) {
	if v.Subject = claimString(claims, req.Provider.SubjectField); v.Subject == "" {
		return v, fmt.Errorf("the user's profile has no claim %.80q: check authenticationIdKey", req.Provider.SubjectField)
	}
	v.Raw, v.Profile = normalizeProfile(req.Provider, claims, req.User)
	if v.NotAllowed = explainRestriction(req.Provider, claims, claimString(v.Profile, claimEmail)); v.NotAllowed == "" && req.Provider.Sync.Groups {
		v.Groups, err = readGroups(req.Provider, claims)
	}
	return v, err
}

// normalizeProfile converts an identity provider's claims to a profile in PingAM's
// provider-independent format. It also returns the raw claims, with an unverified email address
// moved to "unverified_email". appleUser is the "user" parameter from Sign in with Apple; only the
// name in it is used, because it comes from the browser.
func normalizeProfile(p *realm.IdentityProvider, claims map[string]any, appleUser string) (raw, profile map[string]any) {
	raw = maps.Clone(claims)
	if p.Type == realm.TypeApple {
		var parsed struct {
			Name struct {
				First string `json:"firstName"`
				Last  string `json:"lastName"`
			} `json:"name"`
		}
		if json.Unmarshal([]byte(appleUser), &parsed) == nil && parsed.Name.First+parsed.Name.Last != "" {
			raw["name"] = map[string]any{"firstName": parsed.Name.First, "lastName": parsed.Name.Last}
		}
	}
	for _, name := range []string{claimEmail, "mail"} {
		if address := raw[name]; address != nil && (!isEmailVerified(p, raw) || !isEmailAddress(claimString(raw, name))) {
			raw[claimUnverifiedEmail] = address
			delete(raw, name)
		}
	}
	firstClaim := func(names ...string) string {
		for _, name := range names {
			if found := claimString(raw, strings.Split(name, ".")...); found != "" {
				return found
			}
		}
		return ""
	}
	address := firstClaim(claimEmail, "mail")
	if principal := firstClaim("userPrincipalName"); p.Type == realm.TypeMicrosoft && address == "" && isEmailAddress(principal) && !strings.Contains(principal, "#EXT#") {
		address = principal // the Microsoft tenant has proved that it owns this domain
	}
	username := firstClaim("preferred_username", "login")
	if strings.Contains(username, "@") && !p.TrustEmail && !p.IgnoreEmailVerified { // such a username could be mistaken for a verified email address
		username = ""
	}
	profile = map[string]any{}
	for name, value := range map[string]string{
		"id": firstClaim(p.SubjectField), "email": address, "username": cmp.Or(address, username),
		"displayName": firstClaim("name", "displayName"), "photoUrl": firstClaim("picture", "picture.data.url", "avatar_url"), "locale": firstClaim("locale", "preferredLanguage"),
		"givenName":  firstClaim("given_name", "givenName", "first_name", "name.firstName"),
		"familyName": firstClaim("family_name", "surname", "last_name", "name.lastName"),
		"phone":      firstClaim("phone_number", "mobilePhone"), "postalAddress": firstClaim("address.street_address"), "addressLocality": firstClaim("address.locality"),
		"addressRegion": firstClaim("address.region"), "postalCode": firstClaim("address.postal_code"), "country": firstClaim("address.country"),
	} {
		if value != "" {
			profile[name] = value
		}
	}
	return raw, profile
}

// isEmailVerified reports whether the provider has verified the user's email address. If the claims
// do not specify this, the provider's setting trustEmail decides.
func isEmailVerified(p *realm.IdentityProvider, claims map[string]any) bool {
	if p.IgnoreEmailVerified {
		return true
	}
	for _, name := range []string{claimEmailVerified, "xms_edov", "verified_email"} { // Microsoft uses xms_edov, and Google uses verified_email
		if value, ok := claims[name]; ok {
			return value == true || value == "true" // Apple sends the boolean as a string
		}
	}
	return p.TrustEmail
}

func isEmailAddress(s string) bool {
	_, err := mail.NormalizeAddress(s)
	return err == nil
}
