package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/realm"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
)

// providerTypes are those that --type knows.
func providerTypes() []string {
	return []string{"google", "microsoft", "apple", "github", "facebook", "oidc"}
}

// addProviderFlags adds what a provider may be given, and returns what writes that into its document.
func addProviderFlags(env Env, cmd *cobra.Command) (apply func(document map[string]any) error) {
	fs := cmd.Flags()
	texts := map[string]string{"client-id": "clientId", "issuer": "issuer", "team-id": "teamId", "key-id": "keyId", "redirect": "redirectURI"}
	fs.String("client-id", "", "`id` that the provider has given this server")
	secret := fs.String("client-secret-file", "", "`file` with the secret that it has given, or Apple's key; - is the standard input")
	fs.String("issuer", "", "`URL` of a provider of OpenID Connect, as its tokens have it")
	tenant := fs.String("tenant", "", "`id` of the tenant at Microsoft whose people sign in; without it anybody's do, and their addresses do not count")
	fs.String("team-id", "", "`id` of the team at Apple")
	fs.String("key-id", "", "`id` of the key at Apple")
	title := fs.String("title", "", "`name` that people read")
	scopes := fs.StringSlice("scope", nil, "`scope` to ask for, in place of the usual ones; may be repeated")
	fs.String("redirect", "", "`URL` to which it sends people back, for applications with pages of their own; empty for this server's")
	trustEmail := fs.Bool("trust-email", false, "treat email addresses as verified if the provider sends no email_verified claim; the templates do, except microsoft without --tenant")
	return func(document map[string]any) error {
		if fs.Changed("trust-email") {
			document["trustEmail"] = *trustEmail
		}
		for flag, attribute := range texts {
			if fs.Changed(flag) {
				document[attribute] = strings.TrimSpace(fs.Lookup(flag).Value.String())
			}
		}
		if fs.Changed("issuer") { // which says where the others are
			for _, attribute := range []string{"wellKnownEndpoint", "authorizationEndpoint", "tokenEndpoint", "userInfoEndpoint", "jwksUriEndpoint"} {
				delete(document, attribute)
			}
		}
		if *tenant != "" {
			document["authorizationEndpoint"], document["tokenEndpoint"] = realm.MicrosoftTenant(*tenant)
		}
		if *title != "" {
			look, _ := document["uiConfig"].(map[string]any)
			if look == nil {
				look = map[string]any{}
			}
			look["buttonDisplayName"], document["uiConfig"] = *title, look
		}
		if len(*scopes) > 0 {
			document["scopes"] = *scopes
		}
		if *secret == "" {
			return nil
		}
		text, err := readProviderSecret(cmd.Context(), env, *secret)
		document[realm.ProviderSecretAttribute] = text
		return err
	}
}

func readProviderSecret(ctx context.Context, env Env, file string) (text string, err error) {
	if terminal := command.NewTerminal(env); terminal != nil && file == "-" {
		text, err = terminal.Hidden(ctx, "Client secret: ")
	} else {
		var raw []byte
		raw, err = command.ReadInput(env, file, 16<<10)
		text = string(raw)
	}
	if text = strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n")); err == nil && text == "" {
		err = fmt.Errorf("%s has none", command.InputName(file))
	}
	if err != nil {
		return "", fmt.Errorf("read the client secret: %w", err)
	}
	return text, nil
}

// judgeProviderFlags refuses those that mean nothing to a type.
func judgeProviderFlags(cmd *cobra.Command, typ string) error {
	for _, only := range [][2]string{{"tenant", realm.TypeMicrosoft}, {"team-id", realm.TypeApple}, {"key-id", realm.TypeApple}, {"issuer", realm.TypeOIDC}} {
		if cmd.Flags().Changed(only[0]) && typ != only[1] {
			return command.Misuse("--%s is for a provider of the type %s", only[0], strings.TrimSuffix(only[1], "Config"))
		}
	}
	return nil
}

func providersAdd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add NAME --client-id ID", Short: "Add an identity provider, and print where it is to send people back to", Args: command.Wants("NAME"),
		Long: `Add an identity provider, and print the address that it must know as this server's
redirect URL. NAME stands in the links of accounts, and should not change. With --issuer it
is any provider of OpenID Connect. Else its type is NAME, or --type: google, microsoft, apple,
github or facebook.

Journeys offer it: "sojourn journeys add providers" brings some.`,
	}
	typ := cmd.Flags().String("type", "", "`name` of the template: "+strings.Join(providerTypes(), ", "))
	apply := addProviderFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("issuer") {
			*typ = cmp.Or(*typ, "oidc")
		}
		kind := strings.ToLower(cmp.Or(*typ, args[0]))
		if !slices.Contains(providerTypes(), kind) {
			known := map[string]bool{}
			for _, name := range providerTypes() {
				known[name] = true
			}
			return command.Misuse("--issuer or --type is needed: there is no template %q%s", kind, textfile.Nearest(kind, known))
		}
		kind += "Config"
		switch err := judgeProviderFlags(cmd, kind); {
		case err != nil:
			return err
		case !cmd.Flags().Changed("client-id"):
			return command.Misuse("--client-id is needed")
		case kind != realm.TypeOIDC && !cmd.Flags().Changed("client-secret-file"):
			return command.Misuse("--client-secret-file is needed")
		}
		document := map[string]any{"_type": map[string]string{"_id": kind}}
		if err := apply(document); err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			all, err := fetchProviders(ctx, c, in)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(p provider) bool { return p.Name == args[0] }) {
				return fmt.Errorf("realm %s has the identity provider %s already; \"sojourn providers set\" changes it", in, args[0])
			}
			p, err := storeProvider(ctx, env, c, in, args[0], document)
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "added identity provider %s to realm %s; it must know this redirect URL:\n", command.Printable(p.Name), in)
			fmt.Fprintln(env.Stdout, command.Printable(p.ReturnTo))
			return nil
		})
	}
	return cmd
}

func providersSet(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Change an identity provider, or give it its secret", Args: command.Wants("NAME"),
		Long: "Change an identity provider, or give it its secret, which no export has. What is not given\nstays, but a secret does not go along to another issuer's host.",
	}
	apply := addProviderFlags(env, cmd)
	enabled := cmd.Flags().Bool("enabled", true, "people may sign in at it; --enabled=false ends that")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			p, err := findProvider(ctx, c, in, args[0])
			if err == nil {
				err = errors.Join(judgeProviderFlags(cmd, p.Type), apply(p.document))
			}
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("enabled") {
				p.document["enabled"] = *enabled
			}
			if _, err := storeProvider(ctx, env, c, in, p.Name, p.document); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "changed identity provider %s\n", command.Printable(p.Name))
			return nil
		})
	}
	return cmd
}

// storeProvider stores one, and says which of its hosts an operator has to list. It returns it with the address to which
// it sends people back.
func storeProvider(ctx context.Context, env Env, c *client.Client, in, name string, document map[string]any) (*realm.IdentityProvider, error) {
	body, err := json.Marshal(document)
	if err != nil {
		return nil, err
	}
	var usual string
	p, err := realm.DecodeIdentityProvider(name, body)
	if err == nil {
		usual, err = c.ProviderRedirect(ctx, in)
	}
	if err == nil {
		_, err = c.PutIdentityProvider(ctx, in, p.Type, name, body)
	}
	if err != nil {
		return nil, fmt.Errorf("store identity provider %s in realm %s: %w", name, in, err)
	}
	if at, err := url.Parse(cmp.Or(p.Token, p.Discovery)); err == nil && !slices.Contains(realm.ProviderHosts(), at.Host+":443") &&
		!strings.HasPrefix(usual, at.Scheme+"://"+strings.Replace(at.Host, "127.0.0.1:", "localhost:", 1)+"/") { // or it is this server
		fmt.Fprintf(env.Stderr, "members ask it only if scripts.hosts lists %s\n", command.Printable(at.Host))
	}
	p.ReturnTo = cmp.Or(p.ReturnTo, usual)
	return p, nil
}
