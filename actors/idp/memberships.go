package idp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/actors/node"
	"sojourn/internal/realm"
)

const (
	// maxPages limits the requests for one list of groups, teams or organizations. A longer list fails
	// the login, because an incomplete list would withdraw groups that the user still has.
	maxPages       = 20
	gitHubPageSize = 100
)

var errTooManyPages = fmt.Errorf("the list has more than %d pages", maxPages)

func groupsClaim(p *realm.IdentityProvider) string {
	return cmp.Or(p.Sync.GroupsClaim, realm.DefaultGroupsClaim)
}

// readGroups returns the groups that claims list. A missing claim means no groups, because
// identity providers omit an empty list.
func readGroups(p *realm.IdentityProvider, claims map[string]any) ([]string, error) {
	name := groupsClaim(p)
	value, found := claims[name] // Auth0's claim names are URLs, which contain dots
	if !found {
		value = claimValue(claims, strings.Split(name, ".")...)
	}
	groups, ok := claimStrings(value)
	if !ok {
		return nil, fmt.Errorf("the claim %.80q is not a list of group names: check groupsClaim", name)
	}
	return groups, nil
}

// claimStrings converts a claim that is absent, a string or a list of strings to a list. It returns
// false for any other claim.
func claimStrings(value any) (list []string, ok bool) {
	switch value := value.(type) {
	case nil:
		return nil, true
	case string:
		return []string{value}, true
	case []any:
		for _, element := range value {
			text, isString := element.(string)
			if !isString {
				return nil, false
			}
			list = append(list, text)
		}
		return list, true
	}
	return nil, false
}

// addMemberships adds the user's tenant, organizations and groups to the map claims, if the identity
// provider's settings need them and the provider does not report them with the profile.
func (c *Client) addMemberships(ctx context.Context, m *metadata, p *realm.IdentityProvider, tokens map[string]string, claims map[string]any) (err error) {
	accessToken := tokens[node.AccessToken]
	if p.IsGitHub() {
		return c.addGitHubMemberships(ctx, m.UserInfoURL, p, accessToken, claims)
	}
	usesGraph := p.Type == realm.TypeMicrosoft && !p.UsesOpenID()
	if usesGraph && len(p.Allowed.Tenants) > 0 {
		if claims[claimTenant], err = readTenant(tokens[node.IDToken], p.ClientID); err != nil {
			return err
		}
	}
	if !p.Sync.Groups || !usesGraph && !hasGroupOverage(p, claims) || !isAllowed(p.Allowed.Tenants, claimString(claims, claimTenant)) {
		return nil
	}
	if claims[groupsClaim(p)], err = c.listEntraGroups(ctx, m.UserInfoURL, accessToken); err != nil {
		return fmt.Errorf("list the user's groups with Microsoft Graph, which needs the scope User.Read: %w", err)
	}
	return nil
}

// readTenant returns the tenant ID in an ID token that came directly from the token endpoint. TLS
// has authenticated such a token, so its signature need not be verified (OpenID Connect Core 1.0,
// section 3.1.3.7).
func readTenant(idToken, clientID string) (string, error) {
	var claims struct {
		Audience jwt.Audience `json:"aud"`
		Tenant   string       `json:"tid"`
	}
	token, err := jwt.ParseSigned(idToken, []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.PS256})
	if err != nil || token.UnsafeClaimsWithoutVerification(&claims) != nil || !claims.Audience.Contains(clientID) {
		return "", errors.New("the token endpoint returned no ID token for this client, so the tenant is unknown")
	}
	return claims.Tenant, nil
}

// hasGroupOverage reports whether Microsoft Entra ID has omitted the user's groups from the ID
// token, because there are too many.
func hasGroupOverage(p *realm.IdentityProvider, claims map[string]any) bool {
	name := groupsClaim(p)
	return claims[name] == nil && (claimValue(claims, "_claim_names", name) != nil || name == realm.DefaultGroupsClaim && claims["hasgroups"] == true)
}

// listEntraGroups returns the object IDs of the user's direct and nested groups. It sends the
// access token only to the origin of the UserInfo endpoint, which is Microsoft Graph, and never to
// a URL that a token names.
func (c *Client) listEntraGroups(ctx context.Context, userInfoURL, accessToken string) ([]any, error) {
	graph, err := url.Parse(userInfoURL)
	if err != nil || graph.Host == "" || accessToken == "" {
		return nil, errors.New("there is no UserInfo endpoint or no access token")
	}
	origin := graph.Scheme + "://" + graph.Host + "/"
	groups, next := []any{}, origin+"v1.0/me/transitiveMemberOf?$select=id&$top=999"
	for range maxPages {
		var page struct {
			Next  string `json:"@odata.nextLink"`
			Value []struct {
				Type string `json:"@odata.type"`
				ID   string `json:"id"`
			} `json:"value"`
		}
		if err := c.getJSON(ctx, next, accessToken, &page); err != nil {
			return nil, err
		}
		if page.Value == nil {
			return nil, errUnexpectedJSON
		}
		for _, object := range page.Value {
			if object.Type == "#microsoft.graph.group" { // the list also has directory roles and administrative units
				groups = append(groups, object.ID)
			}
		}
		if next = page.Next; next == "" {
			return groups, nil
		}
		if !strings.HasPrefix(next, origin) {
			return nil, errors.New("the next page is on another host")
		}
	}
	return nil, errTooManyPages
}

// gitHubMembership is an element of GitHub's list of a user's teams or organization memberships.
type gitHubMembership struct {
	Slug, State  string
	Organization struct{ Login string }
}

// addGitHubMemberships adds a GitHub user's organizations and teams to claims. A team becomes the
// group "organization/team", in lowercase. If organizations are restricted, only their teams count.
func (c *Client) addGitHubMemberships(ctx context.Context, userURL string, p *realm.IdentityProvider, accessToken string, claims map[string]any) error {
	if len(p.Allowed.Organizations) > 0 {
		memberships, err := c.listAtGitHub(ctx, userURL+"/memberships/orgs", accessToken)
		if err != nil {
			return fmt.Errorf("list the user's organizations, which needs the scope read:org: %w", err)
		}
		organizations := []any{}
		for _, membership := range memberships {
			if membership.State == "active" { // an invitation is "pending"
				organizations = append(organizations, membership.Organization.Login)
			}
		}
		claims[claimOrganizations] = organizations
	}
	if !p.Sync.Groups {
		return nil
	}
	teams, err := c.listAtGitHub(ctx, userURL+"/teams", accessToken)
	if err != nil {
		return fmt.Errorf("list the user's teams, which needs the scope read:org: %w", err)
	}
	groups := []any{}
	for _, team := range teams {
		if isAllowed(p.Allowed.Organizations, team.Organization.Login) {
			groups = append(groups, strings.ToLower(team.Organization.Login+"/"+team.Slug))
		}
	}
	claims[groupsClaim(p)] = groups
	return nil
}

// listAtGitHub reads all pages of a list in GitHub's API.
func (c *Client) listAtGitHub(ctx context.Context, listURL, accessToken string) (all []gitHubMembership, err error) {
	for number := 1; number <= maxPages; number++ {
		var page []gitHubMembership
		if err := c.getJSON(ctx, fmt.Sprintf("%s?per_page=%d&page=%d", listURL, gitHubPageSize, number), accessToken, &page); err != nil {
			return nil, err
		}
		if all = slices.Concat(all, page); len(page) < gitHubPageSize {
			return all, nil
		}
	}
	return nil, errTooManyPages
}
