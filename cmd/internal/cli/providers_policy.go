package cli

import (
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

// providerFlag is a flag that sets one attribute of an identity provider's document.
type providerFlag struct{ name, attribute, usage string }

func providerListFlags() []providerFlag {
	return []providerFlag{
		{"allow-domain", "allowedDomains", "accept only users of this `domain`: the Google Workspace domain, or else that of the verified email address; repeatable, empty for all"},
		{"allow-tenant", "allowedTenants", "accept only users of the Microsoft Entra ID tenant with this `ID`; repeatable, empty for all"},
		{"allow-organization", "allowedOrganizations", "accept only members of this GitHub `organization`; repeatable, empty for all"},
	}
}

func providerBoolFlags() []providerFlag {
	return []providerFlag{
		{"sync-groups", "syncGroups", "grant and withdraw the user's groups at each login"},
		{"mapped-groups-only", "mappedGroupsOnly", "ignore groups that --map-group does not name"},
		{"sync-profile", "syncProfile", "update the user's name, postal address and email address at each login"},
		{"ignore-email-verified", "ignoreEmailVerified", "treat email addresses as verified even if email_verified is false; only for providers whose users cannot choose their address"},
		{"allow-missing-nonce", "allowMissingNonce", "accept ID tokens without a nonce, for providers that never return it"},
	}
}

// addProviderPolicyFlags adds the flags for an identity provider's restriction, synchronization and
// deviations from the standards.
func addProviderPolicyFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	for _, flag := range providerListFlags() {
		fs.StringSlice(flag.name, nil, flag.usage)
	}
	for _, flag := range providerBoolFlags() {
		fs.Bool(flag.name, false, flag.usage)
	}
	fs.String("groups-claim", "", "`claim` that lists the user's groups, with dots for a nested claim (default: groups)")
	fs.StringArray("map-group", nil, "grant a group for one of the provider's, as `THEIRS=OURS` or THEIRS=>OURS; required for a group with a role; repeatable")
	fs.StringArray("unmap-group", nil, "remove the mapping of the provider's `group`; repeatable")
	fs.String("client-auth", "", "`method` of sending the client secret: basic, post, or auto to follow the discovery document")
}

// applyProviderPolicyFlags copies the flags of addProviderPolicyFlags that the user passed into an
// identity provider's document.
func applyProviderPolicyFlags(cmd *cobra.Command, document map[string]any) error {
	fs := cmd.Flags()
	for _, flag := range providerListFlags() {
		if fs.Changed(flag.name) {
			document[flag.attribute], _ = fs.GetStringSlice(flag.name)
		}
	}
	for _, flag := range providerBoolFlags() {
		if fs.Changed(flag.name) {
			document[flag.attribute], _ = fs.GetBool(flag.name)
		}
	}
	if fs.Changed("groups-claim") {
		document["groupsClaim"], _ = fs.GetString("groups-claim")
	}
	switch method, _ := fs.GetString("client-auth"); method {
	case "":
	case "basic", "post":
		document["clientAuthenticationMethod"] = "CLIENT_SECRET_" + strings.ToUpper(method)
	case "auto":
		delete(document, "clientAuthenticationMethod")
		delete(document, "basicAuth")
	default:
		return command.UsageErrorf("--client-auth %q is not a method: pass basic, post or auto", method)
	}
	add, _ := fs.GetStringArray("map-group")
	remove, _ := fs.GetStringArray("unmap-group")
	return editGroupMappings(document, add, remove)
}

// editGroupMappings removes and adds group mappings in an identity provider's document. The values
// of add for one of the provider's groups together replace its stored mapping.
func editGroupMappings(document map[string]any, add, remove []string) error {
	if len(add)+len(remove) == 0 {
		return nil
	}
	mappings := map[string]any{}
	stored, _ := document["groupMappings"].(map[string]any)
	maps.Copy(mappings, stored)
	for _, theirs := range remove {
		if _, found := mappings[theirs]; !found {
			return command.UsageErrorf("the group %q is not mapped: \"sojourn providers show\" lists the mappings", theirs)
		}
		delete(mappings, theirs)
	}
	added := map[string][]string{}
	for _, pair := range add {
		theirs, ours, found := strings.Cut(pair, "=>")
		if at := strings.LastIndexByte(pair, '='); !found && at >= 0 { // the provider's name may be a distinguished name
			theirs, ours, found = pair[:at], pair[at+1:], true
		}
		if !found {
			return command.UsageErrorf("--map-group %q has no \"=\": pass the provider's group and yours, as in IT=admins", pair)
		}
		theirs = strings.TrimSpace(theirs)
		groups := append([]string{}, added[theirs]...)
		if ours = strings.TrimSpace(ours); ours != "" {
			groups = append(groups, ours)
		}
		added[theirs], mappings[theirs] = groups, groups
	}
	document["groupMappings"] = mappings
	return nil
}
