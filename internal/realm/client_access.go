package realm

import (
	"net/url"
	"slices"
	"strings"
)

// AllowedGroups is the access rule of an application: the groups whose users may use the application.
// An empty list allows every user.
type AllowedGroups []string

// Allows reports whether a user who belongs to the given groups may use the application. Names are
// compared as in RoleGroups. An empty name matches no group.
func (a AllowedGroups) Allows(groups []string) bool {
	return len(a) == 0 || slices.ContainsFunc(a, func(name string) bool {
		return name != "" && slices.ContainsFunc(groups, func(group string) bool { return strings.EqualFold(name, group) })
	})
}

const invalidGroupName = "has a name that is empty, or starts or ends with a space"

func (a AllowedGroups) hasInvalidName() bool {
	return slices.ContainsFunc(a, func(name string) bool { return name == "" || strings.TrimSpace(name) != name })
}

// Filter returns those of the groups that a allows. The result is never nil, so that it encodes as a list.
func (a AllowedGroups) Filter(groups []string) []string {
	return slices.DeleteFunc(append([]string{}, groups...), func(group string) bool { return !a.Allows([]string{group}) })
}

// ServiceRole returns the client's own administrative role. Only a confidential client that an
// administrator has added, and that may use the client credentials grant, can have one.
func (c *Client) ServiceRole() Role {
	if c.Dynamic || c.Public || !slices.Contains(c.GrantTypes, "client_credentials") {
		return User
	}
	return c.Role
}

// GrantTypePassword is the grant type with which a client sends a user's password (RFC 6749 section 4.3).
const GrantTypePassword = "password"

// AllowsPasswordGrant reports whether the client may use the password grant. Its grant types are not enough, because many
// clients from PingAM list that grant without needing it.
func (c *Client) AllowsPasswordGrant() bool {
	return c.PasswordGrant && slices.Contains(c.GrantTypes, GrantTypePassword)
}

// LaunchURL returns the URL at which users open the application: the argument home if that is a web
// URL, and otherwise the origin of the first redirect URI that a browser can open. It returns "" for a
// client that has neither, and for a client that does not sign users in.
func (c *Client) LaunchURL(home string) string {
	if !c.ForwardAuth && !slices.Contains(c.GrantTypes, "authorization_code") {
		return ""
	}
	if WebOrigin(home) != "" {
		return home
	}
	for _, uri := range c.RedirectURIs {
		_, isLoopback := stripLoopbackPort(uri)
		portless, isLocalhost := stripLocalhostPort(uri)
		isNative := c.AnyLoopbackPort && (isLoopback || isLocalhost) || c.Public && portless == uri
		if origin := WebOrigin(uri); origin != "" && !isNative {
			return origin + "/"
		}
	}
	return ""
}

// WebOrigin returns the scheme and host of an absolute http or https URL, or "" for any other text.
func WebOrigin(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || CheckURL(rawURL) != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" {
		return ""
	}
	return u.Scheme + "://" + u.Host
}

// Refusal explains to administrators why Allows has returned false.
func (a AllowedGroups) Refusal() string {
	return "the user is in none of the allowed groups: " + strings.Join(a, ", ")
}

// HasUsers reports whether users sign in to a client that has the given grant types.
func HasUsers(grantTypes []string) bool {
	return slices.ContainsFunc(grantTypes, func(grant string) bool { return grant != "client_credentials" && grant != "refresh_token" })
}
