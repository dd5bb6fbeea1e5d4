package realm

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// ProviderRestriction limits which users of an identity provider may sign in. A user must match one
// entry of each list that is not empty. All entries are in lowercase.
type ProviderRestriction struct {
	// Domains lists Google Workspace domains or, for other identity providers, the domains of
	// verified email addresses.
	Domains []string
	// Tenants lists Microsoft Entra ID tenant IDs.
	Tenants []string
	// Organizations lists GitHub organizations.
	Organizations []string
}

// IsZero reports whether all users of the identity provider may sign in.
func (r ProviderRestriction) IsZero() bool {
	return len(r.Domains)+len(r.Tenants)+len(r.Organizations) == 0
}

// ProviderSync specifies what each login through an identity provider copies to the linked account.
type ProviderSync struct {
	Groups, Profile bool
	// GroupsClaim names the claim that lists the user's groups. Dots select a nested claim.
	GroupsClaim string
	// GroupMapping maps the identity provider's group names to the realm's groups. With MappedOnly,
	// groups without a mapping are ignored.
	GroupMapping map[string][]string
	MappedOnly   bool
}

// DefaultGroupsClaim is the claim that lists a user's groups, unless the operator names another.
const DefaultGroupsClaim = "groups"

// IsGitHub reports whether the identity provider has GitHub's API.
func (p *IdentityProvider) IsGitHub() bool {
	return p.Type == TypeGitHub || strings.HasPrefix(p.UserInfoURL, "https://api.github.com/")
}

// IsGoogle reports whether the identity provider is Google, even if it was added by its issuer.
func (p *IdentityProvider) IsGoogle() bool {
	return p.Type == TypeGoogle || strings.HasPrefix(p.DiscoveryURL, "https://accounts.google.com/") || strings.HasPrefix(p.AuthorizationURL, "https://accounts.google.com/")
}

// RequestedScopes returns the configured scopes, plus those that the restriction and the group
// synchronization need.
func (p *IdentityProvider) RequestedScopes() []string {
	var needed []string
	switch {
	case p.IsGitHub() && (p.Sync.Groups || len(p.Allowed.Organizations) > 0):
		needed = []string{"read:org"}
	case len(p.Allowed.Tenants) > 0:
		needed = []string{"openid", "profile"} // only an ID token names the tenant
	}
	if p.Sync.Groups && strings.HasPrefix(p.DiscoveryURL, "https://login.microsoftonline.com/") {
		needed = append(needed, "User.Read") // Microsoft Graph lists the groups that do not fit into an ID token
	}
	return slices.Concat(p.Scopes, slices.DeleteFunc(needed, func(scope string) bool { return slices.Contains(p.Scopes, scope) }))
}

var (
	domainPattern       = regexp.MustCompile(`^[a-z0-9-]+(\.[a-z0-9-]+)+$`)
	tenantPattern       = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	organizationPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]*$`)
)

// readPolicy reads and validates the identity provider's restriction and synchronization settings.
// Unlike other attributes, these accept no placeholder, because ignoring one would admit everyone.
func (r *providerReader) readPolicy(p *IdentityProvider) {
	p.Allowed = ProviderRestriction{
		Domains:       r.readNames("allowedDomains", domainPattern, "a domain such as example.com, in ASCII and without wildcards"),
		Tenants:       r.readNames("allowedTenants", tenantPattern, "a tenant ID, which is a UUID"),
		Organizations: r.readNames("allowedOrganizations", organizationPattern, "the name of a GitHub organization"),
	}
	r.readLiteral("syncGroups", &p.Sync.Groups, "true or false")
	r.readLiteral("syncProfile", &p.Sync.Profile, "true or false")
	r.readLiteral("mappedGroupsOnly", &p.Sync.MappedOnly, "true or false")
	r.readLiteral("groupMappings", &p.Sync.GroupMapping, "an object with a list of groups for each of the identity provider's groups")
	p.Sync.GroupsClaim = r.readString("groupsClaim")
	for _, groups := range p.Sync.GroupMapping {
		if slices.ContainsFunc(groups, isUnusableGroupName) {
			r.addError("groupMappings", "a group name must not be empty, start or end with a space, or contain control characters")
		}
	}
	if len(p.Allowed.Organizations) > 0 && !p.IsGitHub() {
		r.addError("allowedOrganizations", "only GitHub has organizations: use allowedDomains or allowedTenants")
	}
	if len(p.Allowed.Tenants) > 0 && p.Type != TypeMicrosoft && (!p.UsesOpenID() || p.IsGoogle() || p.Type == TypeApple) {
		r.addError("allowedTenants", "only Microsoft Entra ID has tenants: use allowedDomains or allowedOrganizations")
	}
	if !p.isMultiTenant() || len(p.Allowed.Tenants) > 0 {
		return
	}
	if p.Sync.Groups {
		r.addError("syncGroups", "anyone can create a tenant and name its groups: limit the identity provider to your tenants first")
	}
	if p.IgnoreEmailVerified {
		r.addError("ignoreEmailVerified", "anyone can create a tenant and enter any address there: limit the identity provider to your tenants first")
	}
}

func isUnusableGroupName(name string) bool {
	return name == "" || strings.TrimSpace(name) != name || strings.ContainsFunc(name, unicode.IsControl)
}

// readNames returns a list attribute in lowercase. It records an error for an entry that does not
// match pattern.
func (r *providerReader) readNames(attribute string, pattern *regexp.Regexp, expected string) (names []string) {
	r.readLiteral(attribute, &names, "a list of strings")
	for i, name := range names {
		if names[i] = strings.ToLower(name); !pattern.MatchString(names[i]) {
			r.addError(attribute, "%.80q is not %s", name, expected)
		}
	}
	return names
}
