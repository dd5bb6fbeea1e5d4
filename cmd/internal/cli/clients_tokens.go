package cli

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// newJWTLifetimeSeconds is the access token lifetime of a client that is added with --jwt. It is
// short because an API that verifies JWTs itself does not learn of logouts.
const newJWTLifetimeSeconds = 300

// tokenFlags holds the flags of "clients add" and "clients set" that configure access tokens.
type tokenFlags struct {
	audiences *[]string
	jwt       *bool
	changed   func(name string) bool
}

func addTokenFlags(cmd *cobra.Command) tokenFlags {
	fs := cmd.Flags()
	return tokenFlags{
		audiences: fs.StringArray("audience", nil, "`URI` of an API that the client may request access tokens for (resource parameter); repeatable; \"\" removes all"),
		jwt:       fs.Bool("jwt", false, "issue JWT access tokens (RFC 9068), valid for 5 minutes for a new client; --jwt=false issues opaque tokens"),
		changed:   fs.Changed,
	}
}

func (f tokenFlags) given() bool { return f.changed("audience") || f.changed("jwt") }

// addTo adds the attributes that the flags set to body.
func (f tokenFlags) addTo(body clientAttributes) error {
	if f.changed("audience") {
		audiences := slices.DeleteFunc(append([]string{}, *f.audiences...), func(value string) bool { return value == "" })
		for _, value := range audiences {
			if strings.ContainsAny(value, "#*") || strings.ContainsFunc(value, unicode.IsSpace) {
				return command.UsageErrorf("--audience: %q has a space, a fragment or a wildcard: pass each API's exact URI separately", value)
			}
		}
		body[clientGroupAdvanced]["allowedResourceServerAudienceValues"] = audiences
	}
	if f.changed("jwt") {
		if body[clientGroupSojourn] == nil {
			body[clientGroupSojourn] = map[string]any{}
		}
		body[clientGroupSojourn]["accessTokenFormat"] = map[bool]string{true: "jwt", false: "opaque"}[*f.jwt]
	}
	return nil
}

// checkSupport returns an error if a flag is set and the server runs a release that would ignore it.
func (f tokenFlags) checkSupport(ctx context.Context, c *client.Client, realmPath string) error {
	if !f.given() {
		return nil
	}
	_, err := fetchMFAPolicy(ctx, c, realmPath) // version probe: releases with MFA policies also support these flags
	if errors.Is(err, errOldMember) {
		return errors.New("the member runs release 0.3.0 or earlier, which would ignore --jwt and --audience: upgrade all members first")
	}
	return err
}

// describeTokenFormat returns the access token format that the client's own settings select, or ""
// if the realm decides.
func describeTokenFormat(c *realm.Client) string {
	switch {
	case realm.Provider{}.ForClient(c).AccessTokens.JWT:
		return "jwt"
	case c.Overrides != nil || c.AccessTokenFormat == realm.AccessTokenOpaque:
		return "opaque"
	}
	return ""
}
