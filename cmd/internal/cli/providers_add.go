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

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// providerTypes returns the identity provider types that "providers add --type" accepts.
func providerTypes() []string {
	return []string{"google", "microsoft", "apple", "github", "facebook", "oidc"}
}

// addProviderFlags adds the identity provider flags, such as --client-id, to cmd. The returned
// function copies the flags that the user passed into a provider's JSON document.
func addProviderFlags(env Env, cmd *cobra.Command) (apply func(document map[string]any) error) {
	fs := cmd.Flags()
	attributeByFlag := map[string]string{"client-id": "clientId", "issuer": "issuer", "team-id": "teamId", "key-id": "keyId", "redirect": "redirectURI"}
	fs.String("client-id", "", "client `ID` issued by the identity provider")
	secretFile := fs.String("client-secret-file", "", "`file` with the client secret, or with the private key for Apple; - for standard input")
	fs.String("issuer", "", "issuer `URL` of an OpenID Connect provider, exactly as in its tokens")
	tenant := fs.String("tenant", "", "Microsoft tenant `ID`; without it, any Microsoft account can sign in, and email addresses count as unverified")
	fs.String("team-id", "", "Apple team `ID`")
	fs.String("key-id", "", "Apple key `ID`")
	title := fs.String("title", "", "display `name` on the login page")
	scopes := fs.StringSlice("scope", nil, "`scope` to request instead of the defaults; repeatable")
	fs.String("redirect", "", "redirect `URL` for applications with their own login pages; empty for this server's")
	trustEmail := fs.Bool("trust-email", false, "treat email addresses as verified if the provider sends no email_verified claim; on by default for the built-in types, except microsoft without --tenant")
	fs.Bool("skip-check", false, "do not make the server read the discovery document of --issuer")
	addProviderPolicyFlags(cmd)
	return func(document map[string]any) error {
		if err := applyProviderPolicyFlags(cmd, document); err != nil {
			return err
		}
		if fs.Changed("trust-email") {
			document["trustEmail"] = *trustEmail
		}
		for flag, attribute := range attributeByFlag {
			if fs.Changed(flag) {
				document[attribute] = strings.TrimSpace(fs.Lookup(flag).Value.String())
			}
		}
		if fs.Changed("issuer") { // drop the old endpoints, so that they are discovered from the new issuer
			for _, attribute := range []string{"wellKnownEndpoint", "authorizationEndpoint", "tokenEndpoint", "userInfoEndpoint", "jwksUriEndpoint"} {
				delete(document, attribute)
			}
		}
		if *tenant != "" {
			document["authorizationEndpoint"], document["tokenEndpoint"] = realm.MicrosoftEndpoints(*tenant)
		}
		if *title != "" {
			uiConfig, _ := document["uiConfig"].(map[string]any)
			if uiConfig == nil {
				uiConfig = map[string]any{}
			}
			uiConfig["buttonDisplayName"], document["uiConfig"] = *title, uiConfig
		}
		if len(*scopes) > 0 {
			document["scopes"] = *scopes
		}
		if *secretFile == "" {
			return nil
		}
		clientSecret, err := readProviderSecret(cmd.Context(), env, *secretFile)
		document[realm.ProviderSecretAttribute] = clientSecret
		return err
	}
}

// readProviderSecret reads an identity provider's client secret from file. If file is "-", it reads
// standard input, or prompts without echo on a terminal.
func readProviderSecret(ctx context.Context, env Env, file string) (clientSecret string, err error) {
	if terminal := command.NewTerminal(env); terminal != nil && file == "-" {
		clientSecret, err = terminal.ReadPassword(ctx, "Client secret: ")
	} else {
		var raw []byte
		raw, err = command.ReadInput(env, file, 16<<10)
		clientSecret = string(raw)
	}
	if clientSecret = strings.TrimSpace(strings.ReplaceAll(clientSecret, "\r\n", "\n")); err == nil && clientSecret == "" {
		err = fmt.Errorf("%s is empty: put the secret there", command.InputName(file))
	}
	if err != nil {
		return "", fmt.Errorf("read the client secret: %w", err)
	}
	return clientSecret, nil
}

// validateProviderFlags returns a usage error if a flag does not apply to providerType, such as
// --tenant for a provider other than Microsoft.
func validateProviderFlags(cmd *cobra.Command, providerType string) error {
	for _, only := range [][2]string{{"tenant", realm.TypeMicrosoft}, {"team-id", realm.TypeApple}, {"key-id", realm.TypeApple}, {"issuer", realm.TypeOIDC}} {
		if cmd.Flags().Changed(only[0]) && providerType != only[1] {
			return command.UsageErrorf("--%s applies only to identity providers of type %s: omit it", only[0], strings.TrimSuffix(only[1], "Config"))
		}
	}
	return nil
}

func newProvidersAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add NAME --client-id ID", Short: "Add an identity provider and print the redirect URI to register there", Args: command.RequireArgs("NAME"),
		Long: `Add an external identity provider, and print the redirect URI that you must register with
it. Choose a NAME that you will not change, because users' accounts are linked to the
identity provider by that name.

For any OpenID Connect provider, pass --issuer. Without --issuer, NAME or --type selects a
built-in identity provider: google, microsoft, apple, github or facebook. The server reads
the discovery document of --issuer. If the issuer is unreachable, the command prints a
warning and still adds the identity provider.

Users can sign in with the identity provider once a journey offers it. To add a journey that
offers the realm's identity providers, run "sojourn journeys add providers".`,
	}
	typ := cmd.Flags().String("type", "", "`type` of the identity provider: "+strings.Join(providerTypes(), ", "))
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
			return command.UsageErrorf("pass --issuer or --type, because there is no built-in type %q%s", kind, textfile.DidYouMean(kind, known))
		}
		kind += "Config"
		switch err := validateProviderFlags(cmd, kind); {
		case err != nil:
			return err
		case !cmd.Flags().Changed("client-id"):
			return command.UsageErrorf("--client-id is required: pass the client ID that the identity provider issued")
		case kind != realm.TypeOIDC && !cmd.Flags().Changed("client-secret-file"):
			return command.UsageErrorf("--client-secret-file is required: pass a file with the client secret, or - for standard input")
		}
		document := map[string]any{"_type": map[string]string{"_id": kind}}
		if err := apply(document); err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, err := fetchProviders(ctx, c, realmPath)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(all, func(p storedProvider) bool { return p.Name == args[0] }) {
				return fmt.Errorf("realm %s already has the identity provider %s: change it with \"sojourn providers set\"", realmPath, args[0])
			}
			p, err := storeProvider(ctx, env, c, realmPath, args[0], document, shouldCheckIssuer(cmd))
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "added identity provider %s to realm %s; register this redirect URI with it:\n", command.Printable(p.Name), realmPath)
			fmt.Fprintln(env.Stdout, command.Printable(p.RedirectURI))
			return nil
		})
	}
	return cmd
}

func newProvidersSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Change an identity provider or its client secret", Args: command.RequireArgs("NAME"),
		Long: `Change an identity provider. Only the settings that you pass as flags are changed. If you
change an identity provider's issuer URL to another host, you must pass the client secret
again.

Exports never contain an identity provider's client secret, so set the secret with "sojourn
providers set" after an import.`,
	}
	apply := addProviderFlags(env, cmd)
	enabled := cmd.Flags().Bool("enabled", true, "allow sign-in with this identity provider; --enabled=false disables it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			p, err := findProvider(ctx, c, realmPath, args[0])
			if err == nil {
				err = errors.Join(validateProviderFlags(cmd, p.Type), apply(p.document))
			}
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("enabled") {
				p.document["enabled"] = *enabled
			}
			if _, err := storeProvider(ctx, env, c, realmPath, p.Name, p.document, shouldCheckIssuer(cmd)); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "changed identity provider %s\n", command.Printable(p.Name))
			return nil
		})
	}
	return cmd
}

func shouldCheckIssuer(cmd *cobra.Command) bool {
	skip, _ := cmd.Flags().GetBool("skip-check")
	return cmd.Flags().Changed("issuer") && !skip
}

// checkProviderIssuer returns an error if the identity provider's discovery document has another
// issuer. If the server cannot read the document, it prints a warning.
func checkProviderIssuer(ctx context.Context, env Env, c *client.Client, realmPath string, p *realm.IdentityProvider, body []byte) error {
	result, err := c.CheckIdentityProvider(ctx, realmPath, p.Type, p.Name, body)
	switch {
	case err != nil: // a server of release 0.3.0 has no such check
		result.Message = err.Error()
	case result.Status == wire.ProviderInvalid:
		return fmt.Errorf("%s: correct --issuer", command.Printable(result.Message))
	case result.Status == wire.ProviderUsable:
		return nil
	}
	fmt.Fprintf(env.Stderr, "warning: the server cannot check the issuer: %s\n", command.Printable(result.Message))
	return nil
}

// storeProvider creates or replaces an identity provider, and returns it with its effective
// redirect URI in RedirectURI. It prints a reminder if the provider's host must be allowed in the
// scripts.hosts setting. With checkIssuer, it first makes the server read the discovery document.
func storeProvider(ctx context.Context, env Env, c *client.Client, realmPath, name string, document map[string]any, checkIssuer bool) (*realm.IdentityProvider, error) {
	body, err := json.Marshal(document)
	if err != nil {
		return nil, err
	}
	var defaultRedirect string
	p, err := realm.DecodeIdentityProvider(name, body)
	if err == nil {
		defaultRedirect, err = c.ProviderRedirect(ctx, realmPath)
	}
	if err == nil && checkIssuer {
		err = checkProviderIssuer(ctx, env, c, realmPath, p, body)
	}
	if err == nil {
		_, err = c.PutIdentityProvider(ctx, realmPath, p.Type, name, body)
	}
	if err != nil {
		return nil, fmt.Errorf("store identity provider %s in realm %s: %w", name, realmPath, err)
	}
	if endpoint, err := url.Parse(cmp.Or(p.TokenURL, p.DiscoveryURL)); err == nil && !slices.Contains(realm.WellKnownProviderHosts(), endpoint.Host+":443") &&
		!strings.HasPrefix(defaultRedirect, endpoint.Scheme+"://"+strings.Replace(endpoint.Host, "127.0.0.1:", "localhost:", 1)+"/") { // no reminder is needed if the provider is this server
		fmt.Fprintf(env.Stderr, "the server can contact this identity provider only if scripts.hosts in its configuration lists %s\n", command.Printable(endpoint.Host))
	}
	if !p.Sync.Groups && len(p.Sync.GroupMapping) > 0 {
		fmt.Fprintln(env.Stderr, "without --sync-groups, the group mappings apply only to groups from a mapping script")
	}
	p.RedirectURI = cmp.Or(p.RedirectURI, defaultRedirect)
	return p, nil
}
