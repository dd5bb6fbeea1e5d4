package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/providers"
	"sojourn/internal/textfile"
)

func newProvidersAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add NAME --client-id ID", Short: "Add an identity provider and print the redirect URI to register there", Args: command.RequireArgs("NAME"),
		Long: `Add an external identity provider, and print the redirect URI that you must register with
it. Choose a NAME that you will not change, because users' accounts are linked by that name.

For any OpenID Connect provider, pass --issuer, and the server reads its discovery document.
An unreachable issuer causes a warning but is still added. Without --issuer, NAME or --type
selects a built-in identity provider: google, microsoft, apple, github or facebook.

Users can sign in with the identity provider once a journey offers it. To offer it on
the login page, run "sojourn sign-in-methods --enable providers".`,
	}
	typ := cmd.Flags().String("type", "", "`type` of the identity provider: "+strings.Join(providers.Presets(), ", "))
	readOptions := addProviderFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("issuer") {
			*typ = cmp.Or(*typ, "oidc")
		}
		kind := strings.ToLower(cmp.Or(*typ, args[0]))
		if !slices.Contains(providers.Presets(), kind) {
			known := map[string]bool{}
			for _, name := range providers.Presets() {
				known[name] = true
			}
			return command.UsageErrorf("pass --issuer or --type, because there is no built-in type %q%s", kind, textfile.DidYouMean(kind, known))
		}
		options, err := readOptions()
		if err == nil {
			err = explainProviderError(options.CheckNew(kind))
		}
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			result, err := providers.Add(ctx, c, realmPath, args[0], kind, options)
			if err != nil {
				return explainProviderError(err)
			}
			printProviderNotes(env, result)
			fmt.Fprintf(env.Stderr, "added identity provider %s to realm %s; register this redirect URI with it:\n", command.Printable(args[0]), realmPath)
			fmt.Fprintln(env.Stdout, command.Printable(result.RedirectURI))
			return nil
		})
	}
	return cmd
}

func newProvidersSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Change an identity provider or its client secret", Args: command.RequireArgs("NAME"),
		Long: `Change an identity provider. Only the settings that you pass as flags are changed.

You must pass the client secret again if you change the issuer URL to another host, and
after an import, because exports never contain it.`,
	}
	readOptions := addProviderFlags(env, cmd)
	enabled := cmd.Flags().Bool("enabled", true, "allow sign-in with this identity provider; --enabled=false disables it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			readOnce := sync.OnceValues(readOptions) // the secret can come from standard input
			return client.RetryOnConflict(ctx, func() error {
				p, err := providers.Find(ctx, c, realmPath, args[0])
				if err != nil {
					return err
				}
				options, err := readOnce()
				if err != nil {
					return err
				}
				options.Enabled = ifChanged(cmd.Flags(), "enabled", enabled)
				result, err := providers.Change(ctx, c, realmPath, p, options)
				if err != nil {
					return explainProviderError(err)
				}
				printProviderNotes(env, result)
				fmt.Fprintf(env.Stderr, "changed identity provider %s\n", command.Printable(p.Name))
				return nil
			})
		})
	}
	return cmd
}
