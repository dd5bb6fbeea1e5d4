package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/providers"
	"sojourn/internal/realm"
)

// providerDetails is the output of "providers show": an identity provider's effective settings.
type providerDetails struct {
	Name                 string              `json:"name"`
	Type                 string              `json:"type"`
	Status               string              `json:"status"`
	ClientID             string              `json:"clientID"`
	ClientAuth           string              `json:"clientAuth"`
	At                   string              `json:"at"`
	Redirect             string              `json:"redirect"`
	Scopes               []string            `json:"scopes"`
	AllowedDomains       []string            `json:"allowedDomains"`
	AllowedTenants       []string            `json:"allowedTenants"`
	AllowedOrganizations []string            `json:"allowedOrganizations"`
	SyncGroups           bool                `json:"syncGroups"`
	GroupsClaim          string              `json:"groupsClaim"`
	GroupMappings        map[string][]string `json:"groupMappings"`
	MappedGroupsOnly     bool                `json:"mappedGroupsOnly"`
	SyncProfile          bool                `json:"syncProfile"`
	TrustEmail           bool                `json:"trustEmail"`
	IgnoreEmailVerified  bool                `json:"ignoreEmailVerified"`
	AllowMissingNonce    bool                `json:"allowMissingNonce"`
}

func newProvidersShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAME", Short: "Show an identity provider's settings, without its secret", Args: command.RequireArgs("NAME")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			p, err := providers.Find(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			defaultRedirect, err := c.ProviderRedirect(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("read the server's redirect URI: %w", err)
			}
			details := describeProvider(p, defaultRedirect)
			if *asJSON {
				return command.WriteJSON(env.Stdout, details)
			}
			return details.print(env.Stdout)
		})
	}
	return cmd
}

func describeProvider(p providers.Provider, defaultRedirect string) providerDetails {
	list := func(values []string) []string { return append([]string{}, values...) } // never null in JSON
	d := providerDetails{
		Name: p.Name, Type: p.Preset(), Status: statusActive, ClientID: p.ClientID, ClientAuth: p.ClientAuth(),
		At: cmp.Or(p.Issuer, p.DiscoveryURL, p.AuthorizationURL), Redirect: cmp.Or(p.RedirectURI, defaultRedirect), Scopes: list(p.RequestedScopes()),
		AllowedDomains: list(p.Allowed.Domains), AllowedTenants: list(p.Allowed.Tenants), AllowedOrganizations: list(p.Allowed.Organizations),
		SyncGroups: p.Sync.Groups, GroupsClaim: cmp.Or(p.Sync.GroupsClaim, realm.DefaultGroupsClaim), GroupMappings: map[string][]string{},
		MappedGroupsOnly: p.Sync.MappedOnly, SyncProfile: p.Sync.Profile,
		TrustEmail: p.TrustEmail, IgnoreEmailVerified: p.IgnoreEmailVerified, AllowMissingNonce: p.AllowMissingNonce,
	}
	maps.Copy(d.GroupMappings, p.Sync.GroupMapping)
	if p.Disabled {
		d.Status = statusInactive
	}
	return d
}

// print writes the settings as a table. It omits empty lists and switches that are off.
func (d providerDetails) print(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	line := func(label string, values ...string) {
		if len(values) > 0 {
			fmt.Fprintf(table, "%s\t%s\n", label, command.Printable(strings.Join(values, ", ")))
		}
	}
	lineIf := func(on bool, label, value string) {
		if on {
			line(label, value)
		}
	}
	line("name", d.Name)
	line("type", d.Type)
	line("status", d.Status)
	line("at", d.At)
	line("client ID", d.ClientID)
	line("client authentication", d.ClientAuth)
	line("redirect URI", d.Redirect)
	line("scopes", d.Scopes...)
	lineIf(len(d.AllowedDomains)+len(d.AllowedTenants)+len(d.AllowedOrganizations) == 0, "allowed users", "all")
	line("allowed domains", d.AllowedDomains...)
	line("allowed tenants", d.AllowedTenants...)
	line("allowed organizations", d.AllowedOrganizations...)
	lineIf(d.SyncGroups, "sync groups", "yes")
	lineIf(d.SyncGroups, "groups claim", d.GroupsClaim)
	for _, theirs := range slices.Sorted(maps.Keys(d.GroupMappings)) {
		line("group mapping", theirs+" => "+cmp.Or(strings.Join(d.GroupMappings[theirs], ", "), "(ignored)"))
	}
	lineIf(d.MappedGroupsOnly, "mapped groups only", "yes")
	lineIf(d.SyncProfile, "sync profile", "yes")
	lineIf(d.TrustEmail, "trust email", "yes")
	lineIf(d.IgnoreEmailVerified, "ignore email_verified", "yes")
	lineIf(d.AllowMissingNonce, "allow missing nonce", "yes")
	return table.Flush()
}
