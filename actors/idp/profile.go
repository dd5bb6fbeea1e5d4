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
	claimEmail    = "email"
	claimVerified = "email_verified"
	// claimUnverified has an address that the provider does not vouch for. Trees find accounts by the address, and AM's
	// scripts take "email" as it comes: who could type in that of somebody else would get their account.
	claimUnverified = "unverified_email"
)

// Vouch is what comes of the claims that a provider has made for a proof.
func Vouch(r node.Redeem, claims map[string]any) (v node.FederatedIdentity, err error) {
	if v.Subject = text(claims, r.Provider.SubjectField); v.Subject == "" {
		return v, fmt.Errorf("the user's profile has no claim %.80q: check authenticationIdKey", r.Provider.SubjectField)
	}
	v.Raw, v.Profile = normalise(r.Provider, claims, r.User)
	return v, nil
}

// normalise returns what a provider has said as scripts are given it, and in the form that AM's scripts make of it. user is
// Apple's parameter of that name, by which a browser brings a name and nothing else that counts.
func normalise(p *realm.IdentityProvider, claims map[string]any, user string) (raw, profile map[string]any) {
	raw = maps.Clone(claims)
	if p.Type == realm.TypeApple {
		var told struct {
			Name struct {
				First string `json:"firstName"`
				Last  string `json:"lastName"`
			} `json:"name"`
		}
		if json.Unmarshal([]byte(user), &told) == nil && told.Name.First+told.Name.Last != "" {
			raw["name"] = map[string]any{"firstName": told.Name.First, "lastName": told.Name.Last}
		}
	}
	for _, name := range []string{claimEmail, "mail"} {
		if address := raw[name]; address != nil && (!isEmailVerified(p, raw) || !isEmailAddress(text(raw, name))) {
			raw[claimUnverified] = address
			delete(raw, name)
		}
	}
	first := func(names ...string) string {
		for _, name := range names {
			if found := text(raw, strings.Split(name, ".")...); found != "" {
				return found
			}
		}
		return ""
	}
	address := first(claimEmail, "mail")
	if principal := first("userPrincipalName"); p.Type == realm.TypeMicrosoft && address == "" && isEmailAddress(principal) && !strings.Contains(principal, "#EXT#") {
		address = principal // of a domain that the tenant has shown to be its own
	}
	username := first("preferred_username", "login")
	if strings.Contains(username, "@") && !p.TrustEmail { // it would pass for a verified address
		username = ""
	}
	profile = map[string]any{}
	for name, value := range map[string]string{
		"id": first(p.SubjectField), "email": address, "username": cmp.Or(address, username),
		"displayName": first("name", "displayName"), "photoUrl": first("picture", "picture.data.url", "avatar_url"), "locale": first("locale", "preferredLanguage"),
		"givenName":  first("given_name", "givenName", "first_name", "name.firstName"),
		"familyName": first("family_name", "surname", "last_name", "name.lastName"),
		"phone":      first("phone_number", "mobilePhone"), "postalAddress": first("address.street_address"), "addressLocality": first("address.locality"),
		"addressRegion": first("address.region"), "postalCode": first("address.postal_code"), "country": first("address.country"),
	} {
		if value != "" {
			profile[name] = value
		}
	}
	return raw, profile
}

// isEmailVerified reports whether the provider has verified the user's email address. If its
// claims do not say, its setting trustEmail decides.
func isEmailVerified(p *realm.IdentityProvider, claims map[string]any) bool {
	for _, name := range []string{claimVerified, "xms_edov", "verified_email"} { // the last two are Microsoft's and Google's
		if value, ok := claims[name]; ok {
			return value == true || value == "true" // Apple sends a string
		}
	}
	return p.TrustEmail
}

func isEmailAddress(text string) bool {
	_, err := mail.NormalizeAddress(text)
	return err == nil
}
