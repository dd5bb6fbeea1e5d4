package oauth2

import (
	"slices"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// paramResource names an API for which the client requests an access token (RFC 8707). Unlike other
// parameters, it may be repeated.
const paramResource = "resource"

func invalidTarget(description string) oauthError {
	return newOAuthError("invalid_target", description)
}

// parseResources returns the distinct values of the resource parameter. It returns invalid_target
// for a value that is not one of the client's audiences.
func parseResources(q api.Query, c *realm.Client) ([]string, error) {
	var resources []string
	size := 0
	for _, value := range q.All(func(name string) bool { return name != paramResource })[paramResource] {
		switch {
		case value == "", slices.Contains(resources, value): // an empty parameter counts as omitted (RFC 6749 section 3.1)
			continue
		case hasInvalidParamRune(value):
			return nil, invalidTarget("The parameter resource contains invalid characters")
		case !slices.Contains(c.Audiences, value):
			return nil, invalidTarget("The client may not request the resource " + api.Shorten(value) + ": allow it with sojourn clients set --audience")
		}
		if size += len(value); size > maxParamBytes {
			return nil, invalidTarget("The resource parameters are too long: request fewer resources")
		}
		resources = append(resources, value)
	}
	return resources, nil
}

// accessResources returns the resources for a new access token of g: the requested resources, or else
// those of the grant that the client may still request. A request can narrow a grant's resources but
// cannot add to them. A grant without resources permits any of the client's audiences.
func accessResources(g grant.Grant, requested []string, c *realm.Client) ([]string, error) {
	granted := g.Resources()
	if len(granted) == 0 {
		return requested, nil
	}
	if len(requested) > 0 {
		if slices.ContainsFunc(requested, func(resource string) bool { return !slices.Contains(granted, resource) }) {
			return nil, invalidTarget("The requested resources exceed those of the grant: request them at the authorization endpoint")
		}
		return requested, nil
	}
	granted = slices.DeleteFunc(granted, func(resource string) bool { return !slices.Contains(c.Audiences, resource) })
	if len(granted) == 0 {
		return nil, newOAuthError(errInvalidGrant.code, "The client may no longer request any resource of the grant: the user must log in again")
	}
	return granted, nil
}

// audienceClaim returns the aud claim of g's access token: a string, or a list if there are several
// resources. Without resources, the audience is the client.
func audienceClaim(g grant.Grant) any {
	switch resources := g.Resources(); len(resources) {
	case 0:
		return g.Client
	case 1:
		return resources[0]
	default:
		return resources
	}
}

// isAudience reports whether t is an access token that was requested for the OAuth client c.
func isAudience(t grant.Token, c *realm.Client) bool {
	return t.Kind == grant.Access && slices.Contains(t.Resources(), c.ID)
}
