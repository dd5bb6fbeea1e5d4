package idp

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/realm"
)

const (
	claimEmail    = "email"
	claimVerified = "email_verified"
	// claimUnverified has an address that the provider does not vouch for. Trees find accounts by the address, and AM's
	// scripts take "email" as it comes: who could type in that of somebody else would get their account.
	claimUnverified = "unverified_email"
)

// Vouch is what comes of the claims that a provider has made for a proof.
func Vouch(r node.Redeem, claims map[string]any) (v node.Vouched, err error) {
	if v.Subject = text(claims, r.Provider.Subject); v.Subject == "" {
		return v, fmt.Errorf("what it says of the user has no %.80q, which authenticationIdKey names", r.Provider.Subject)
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
		if address, there := raw[name]; there && !vouches(p, raw) {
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
	if principal := first("userPrincipalName"); p.Type == realm.TypeMicrosoft && address == "" && !strings.Contains(principal, "#EXT#") {
		address = principal // of a domain that the tenant has shown to be its own
	}
	profile = map[string]any{}
	for name, value := range map[string]string{
		"id": first(p.Subject), "email": address, "username": cmp.Or(address, first("preferred_username", "login")),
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

// vouches reports whether a provider stands for somebody's address. One that says nothing of that does, but for
// those that serve the tenants of others: there their administrators type in what they like.
func vouches(p *realm.IdentityProvider, claims map[string]any) bool {
	for _, name := range []string{claimVerified, "xms_edov"} { // the latter is Microsoft's
		if said, there := claims[name]; there {
			return said == true || said == "true" // Apple says it as a text
		}
	}
	anybody := slices.ContainsFunc([]string{"common", "organizations", "consumers"}, func(tenant string) bool {
		return strings.Contains(strings.ToLower(p.Authorization+p.Discovery), "login.microsoftonline.com/"+tenant+"/")
	})
	return !anybody && !p.Issuers
}
