package idp

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"sojourn/internal/realm"
)

const (
	claimHostedDomain = "hd"
	claimTenant       = "tid"
	// claimOrganizations lists a GitHub user's organizations. The client adds it from GitHub's API.
	claimOrganizations = "organizations"
)

// explainRestriction returns why the identity provider's restriction excludes a user, or "" if the
// user may sign in. verifiedEmail is the user's verified email address, if any.
func explainRestriction(p *realm.IdentityProvider, claims map[string]any, verifiedEmail string) string {
	allowed := p.Allowed
	if tenant := claimString(claims, claimTenant); !isAllowed(allowed.Tenants, tenant) {
		return fmt.Sprintf("the user's tenant %.80q is not one of the allowed tenants", tenant)
	}
	if organizations, _ := claimStrings(claims[claimOrganizations]); !isAllowed(allowed.Organizations, organizations...) {
		return "the user is not a member of an allowed organization, or the organization has not approved the OAuth app"
	}
	domain := verifiedEmail[strings.LastIndexByte(verifiedEmail, '@')+1:]
	if p.IsGoogle() { // a personal Google account can have a verified address in any domain, even after its owner has left the company
		domain = claimString(claims, claimHostedDomain)
	}
	switch {
	case isAllowed(allowed.Domains, domain):
		return ""
	case domain != "":
		return fmt.Sprintf("the user's domain %.80q is not one of the allowed domains", domain)
	case p.IsGoogle():
		return "the user has a personal Google account, which belongs to none of the allowed domains"
	}
	return "the user has no verified email address, so the allowed domains cannot be checked"
}

// isAllowed reports whether the list allowed is empty or contains one of the values. It ignores the
// case of ASCII letters only, because Unicode folds other characters, such as the Kelvin sign, to ASCII
// letters.
func isAllowed(allowed []string, values ...string) bool {
	return len(allowed) == 0 || slices.ContainsFunc(values, func(value string) bool {
		return !strings.ContainsFunc(value, func(r rune) bool { return r > unicode.MaxASCII }) && slices.Contains(allowed, strings.ToLower(value))
	})
}
