package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
)

func newClientsRegistrationCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "registration", Short: "Manage dynamic client registration, for example for MCP clients"}
	return command.Group(cmd, newRegistrationEnableCommand(env, member), newRegistrationDisableCommand(env, member), newRegistrationListCommand(env, member))
}

func newRegistrationEnableCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "enable", Short: "Let applications register themselves, or use a client ID metadata document", Args: command.RequireArgs(),
		Long: `Let any application become an OAuth client of the realm, by dynamic client registration
(RFC 7591) or with a client ID metadata document. Such clients always ask users for consent.

The flags apply to all such clients, including existing ones. A flag replaces the whole
stored list. Settings without a flag stay as they are.`,
	}
	readOptions := addRegistrationFlags(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		options, err := readOptions()
		if err != nil {
			return command.UsageErrorf("%w", err)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			notes, err := clients.EnableRegistration(ctx, c, realmPath, options)
			printNotes(env, notes)
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "enabled dynamic client registration and client ID metadata documents for realm %s\n", realmPath)
			urls, err := c.Discovery(ctx, realmPath)
			if err != nil {
				fmt.Fprintf(env.Stderr, "warning: cannot read the issuer from the discovery document: %v\n", err)
				return nil
			}
			fmt.Fprintf(env.Stdout, "issuer  %s\n", urls.Issuer)
			return nil
		})
	}
	return cmd
}

// addRegistrationFlags registers the flags of "clients registration enable". The function that it
// returns converts the parsed flags to options, and validates them.
func addRegistrationFlags(fs *pflag.FlagSet) func() (clients.Options, error) {
	var o clients.Options
	fs.StringArrayVar(&o.Audiences, "audience", nil, "`URL` of an MCP server or API that the clients may request access tokens for; repeatable; \"\" removes all")
	fs.StringSliceVar(&o.Scopes, "scope", nil, "`scope` that the clients may request; repeatable (initially openid, profile, email and offline_access)")
	fs.StringArrayVar(&o.Groups, "group", nil, "allow only members of the group with this `name` to use the clients; repeatable")
	allUsers := fs.Bool("all-users", false, "allow every user of the realm to use the clients, as is the initial setting")
	journey := fs.String("journey", "", "`name` of the journey for logins to the clients; \"\" selects the realm's default journey")
	return func() (clients.Options, error) {
		if *allUsers && fs.Changed("group") {
			return o, errors.New("pass either --group or --all-users")
		}
		if *allUsers {
			o.Groups = []string{}
		}
		o.Audiences = slices.DeleteFunc(o.Audiences, func(value string) bool { return value == "" })
		o.Journey = ifChanged(fs, "journey", journey)
		return o, o.Check()
	}
}

func newRegistrationDisableCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "disable", Short: "Stop open registration, and refuse clients with a metadata document", Args: command.RequireArgs(),
		Long: `Stop open registration, and refuse clients with a client ID metadata document. Clients that
have already registered continue to work, unless you pass --remove-clients.`,
	}
	remove := cmd.Flags().Bool("remove-clients", false, "also remove all clients that registered themselves, which revokes their tokens")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if err := clients.DisableRegistration(ctx, c, realmPath); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "disabled dynamic client registration and client ID metadata documents for realm %s\n", realmPath)
			all, err := clients.ListRegistrations(ctx, c, realmPath)
			if err != nil || len(all) == 0 {
				return err
			}
			if !*remove {
				fmt.Fprintf(env.Stderr, "self-registered clients that continue to work: %d; pass --remove-clients to remove them\n", len(all))
				return nil
			}
			if err := clients.RemoveRegistrations(ctx, c, realmPath, all); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "self-registered clients removed: %d\n", len(all))
			return nil
		})
	}
	return cmd
}

func newRegistrationListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the clients that registered themselves", Args: command.RequireArgs(),
		Long: `List the OAuth clients that registered themselves, under the names that they chose. To
remove one, run "sojourn clients remove ID".`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, err := clients.ListRegistrations(ctx, c, realmPath)
			if err != nil {
				return err
			}
			return command.WriteList(env, *asJSON, all, []string{"CLIENT", "NAME", "FROM", "FIRST USER", "EXPIRES", "REDIRECTS TO"}, func(reg wire.Registration) []string {
				return []string{reg.ID, cmp.Or(reg.Name, "-"), reg.Source, cmp.Or(reg.FirstUser, "-"), reg.Expires.Format(time.DateOnly), strings.Join(reg.RedirectURIs, " ")}
			})
		})
	}
	return cmd
}

// noteRegistrations points out the self-registered clients, which "clients list" omits. It ignores
// errors, because the note is only a hint.
func noteRegistrations(ctx context.Context, env Env, c *client.Client, realmPath string) {
	if all, _ := c.Registrations(ctx, realmPath); len(all) > 0 {
		fmt.Fprintf(env.Stderr, "self-registered clients not shown: %d; \"sojourn clients registration list\" shows them\n", len(all))
	}
}
