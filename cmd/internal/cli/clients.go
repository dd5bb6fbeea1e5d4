package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func clientsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "clients", Short: "Manage OAuth 2.0 and OpenID Connect clients (applications)"}
	member := command.AddRealm(env, cmd)
	return command.Group(cmd, clientsAdd(env, member), clientsList(env, member), clientsShow(env, member), clientsSet(env, member),
		clientsRotate(env, member), clientsRemove(env, member))
}

// oauthClient is what is shown of an application.
type oauthClient struct {
	ID              string   `json:"id"`
	Realm           string   `json:"realm"`
	Secret          string   `json:"secret,omitempty"`
	Public          bool     `json:"public"`
	Status          string   `json:"status"`
	Redirects       []string `json:"redirects"`
	LogoutRedirects []string `json:"logoutRedirects"`
	Origins         []string `json:"origins"`
	Scopes          []string `json:"scopes"`
	Journey         string   `json:"journey,omitempty"`
	RequireMFA      bool     `json:"requireMfa"`
	StableID        string   `json:"stableId"`
	Issuer          string   `json:"issuer,omitempty"`
	AuthorizeURL    string   `json:"authorizeURL,omitempty"`
	TokenURL        string   `json:"tokenURL,omitempty"`
	UserInfoURL     string   `json:"userInfoURL,omitempty"`
	LogoutURL       string   `json:"logoutURL,omitempty"`
}

func shownClient(in string, raw json.RawMessage) (oauthClient, error) {
	var named struct {
		ID string `json:"_id"`
	}
	if err := json.Unmarshal(raw, &named); err != nil {
		return oauthClient{}, err
	}
	c, err := settings.DecodeAPIClient(named.ID, raw)
	if err != nil {
		return oauthClient{}, err
	}
	list := func(texts []string) []string { return append([]string{}, texts...) } // no null for none
	shown := oauthClient{
		ID: c.ID, Realm: in, Public: c.Public, Status: active,
		Redirects: list(c.RedirectURIs), LogoutRedirects: list(c.PostLogoutRedirectURIs), Origins: list(c.Origins), Scopes: list(c.Scopes), Journey: c.Journey,
		RequireMFA: c.RequireMFA, StableID: c.StableID,
	}
	if c.Disabled {
		shown.Status = inactive
	}
	return shown, nil
}

func clientsList(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the OAuth clients of a realm", Args: command.Wants()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			all, err := listClients(ctx, c, in)
			if err != nil {
				return err
			}
			return command.List(env, *asJSON, all, []string{"CLIENT", "TYPE", "STATUS", "REDIRECTS TO"}, func(one oauthClient) []string {
				kind := "confidential"
				if one.Public {
					kind = "public"
				}
				return []string{one.ID, kind, one.Status, strings.Join(one.Redirects, " ")}
			})
		})
	}
	return cmd
}

func listClients(ctx context.Context, c *client.Client, in string) ([]oauthClient, error) {
	bodies, err := c.OAuthClients(ctx, in)
	all := make([]oauthClient, len(bodies))
	for i, raw := range bodies {
		if err == nil {
			all[i], err = shownClient(in, raw)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the clients of realm %s: %w", in, err)
	}
	return all, nil
}

func clientsShow(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show ID", Short: "Show a client's settings and endpoint URLs, without its secret", Args: command.Wants("ID")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			found, err := readClient(ctx, c, in, args[0])
			if err != nil {
				return err
			}
			return describeClient(ctx, env, c, found, *asJSON)
		})
	}
	return cmd
}

func readClient(ctx context.Context, c *client.Client, in, id string) (oauthClient, error) {
	raw, err := c.OAuthClient(ctx, in, id)
	if err != nil {
		return oauthClient{}, clientFault("read", in, id, err)
	}
	found, err := shownClient(in, raw)
	return found, clientFault("read", in, id, err)
}

// clientFault says what could not be done with an application, and nothing of no error.
func clientFault(do, in, id string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no client %q in realm %s; \"sojourn clients list\" shows all", id, in)
	}
	if err != nil {
		return fmt.Errorf("%s client %s in realm %s: %w", do, id, in, err)
	}
	return nil
}

// describeClient prints an application with the addresses that it wants to know. A secret is told
// apart: nobody can print it again.
func describeClient(ctx context.Context, env Env, c *client.Client, one oauthClient, asJSON bool) error {
	if urls, err := c.Discovery(ctx, one.Realm); err != nil {
		fmt.Fprintf(env.Stderr, "warning: cannot read the issuer and endpoint URLs from the discovery document: %v\n", err)
	} else {
		one.Issuer, one.AuthorizeURL, one.TokenURL, one.UserInfoURL, one.LogoutURL = urls.Issuer, urls.Authorization, urls.Token, urls.UserInfo, urls.EndSession
	}
	if one.Secret != "" {
		fmt.Fprintln(env.Stderr, "copy the client secret now: it cannot be shown again")
	}
	if asJSON {
		return command.WriteJSON(env.Stdout, one)
	}
	mfa := ""
	if one.RequireMFA {
		mfa = "required"
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, line := range [][2]string{
		{"issuer", one.Issuer},
		{"client ID", one.ID},
		{"client secret", one.Secret},
		{"authorize URL", one.AuthorizeURL},
		{"token URL", one.TokenURL},
		{"userinfo URL", one.UserInfoURL},
		{"logout URL", one.LogoutURL},
		{"redirects to", strings.Join(one.Redirects, " ")},
		{"after a logout", strings.Join(one.LogoutRedirects, " ")},
		{"pages at", strings.Join(one.Origins, " ")},
		{"scopes", strings.Join(one.Scopes, " ")},
		{"journey", one.Journey},
		{"MFA", mfa},
	} {
		if line[1] != "" {
			fmt.Fprintf(t, "%s\t%s\n", line[0], command.Printable(line[1]))
		}
	}
	return t.Flush()
}

// wishes are what an application may be given by flags.
type wishes struct {
	redirects, logout, scopes *[]string
	journey                   *string
	// mfa returns the value of --require-mfa, and whether that flag was given.
	mfa func() (required, given bool)
}

func addWishes(cmd *cobra.Command) wishes {
	fs := cmd.Flags()
	required := fs.Bool("require-mfa", false, "require a login with two factors; --require-mfa=false removes the requirement")
	return wishes{
		mfa:       func() (bool, bool) { return *required, fs.Changed("require-mfa") },
		redirects: fs.StringArray("redirect", nil, "redirect URI (callback `URL`); repeatable; http://127.0.0.1 without a port matches any port"),
		logout:    fs.StringArray("logout-redirect", nil, "post-logout redirect `URL`; repeatable"),
		scopes:    fs.StringSlice("scope", nil, "`scope` that the client may request; repeatable"),
		journey:   fs.String("journey", "", "`name` of the journey for logins to this client (default: the realm's default journey)"),
	}
}

// patch is a client with these wishes alone, in AM's groups. Addresses are judged.
func (w wishes) patch() (clientBody, error) {
	body := clientBody{coreClient: {}, advancedClient: {}, openIDClient: {}}
	for _, one := range []struct {
		flag, group, name string
		list              []string
		check             func(string) error
	}{
		{"--redirect", coreClient, "redirectionUris", *w.redirects, realm.CheckRedirectURI},
		{"--logout-redirect", openIDClient, "postLogoutRedirectUri", *w.logout, realm.CheckPostLogoutRedirectURI},
		{"--scope", coreClient, "scopes", *w.scopes, func(string) error { return nil }},
	} {
		for _, text := range one.list {
			err := one.check(text)
			switch {
			case text == "":
				err = errors.New("the value is empty: pass a value, or omit the flag")
			case err == nil && strings.Contains(text, "*") && one.flag != "--scope":
				err = fmt.Errorf("%q: wildcards are not supported, because redirect URIs must match exactly: pass each URI separately", text)
			}
			if err != nil {
				return nil, command.Misuse("%s: %w", one.flag, err)
			}
		}
		if len(one.list) > 0 {
			body[one.group][one.name] = one.list
		}
	}
	if slices.ContainsFunc(*w.redirects, choosesPort) {
		body[coreClient]["loopbackInterfaceRedirection"] = true
	}
	if *w.journey != "" {
		body[advancedClient]["treeName"] = *w.journey
	}
	if required, given := w.mfa(); given {
		body[ownClient] = map[string]any{requireMFA: required}
	}
	return body, nil
}

// checkMember returns an error if the member would ignore --require-mfa.
func (w wishes) checkMember(ctx context.Context, c *client.Client, in string) (err error) {
	if required, _ := w.mfa(); required {
		_, err = readMFAPolicy(ctx, c, in)
	}
	return err
}

// choosesPort reports whether an address is one of a program on the user's machine, which listens
// at another port each time (RFC 8252).
func choosesPort(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" || u.Port() != "" {
		return false
	}
	host, err := netip.ParseAddr(u.Hostname())
	return err == nil && host.IsLoopback()
}

// clientBody are the attributes of a client by their groups.
type clientBody map[string]map[string]any

const (
	coreClient     = "coreOAuth2ClientConfig"
	advancedClient = "advancedOAuth2ClientConfig"
	openIDClient   = "coreOpenIDClientConfig"
	// ownClient is the group of Sojourn's own attributes, such as requireMFA.
	ownClient  = "sojournConfig"
	requireMFA = "requireMfa"
)

func clientsSet(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ID", Short: "Change a client's redirect URIs, scopes, journey or MFA requirement", Args: command.Wants("ID"),
		Long: "Change a client's redirect URIs, scopes, journey or MFA requirement. A flag such as\n" +
			"--redirect replaces the client's whole stored list instead of adding to it.",
	}
	w := addWishes(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, mfa := w.mfa(); len(*w.redirects)+len(*w.logout)+len(*w.scopes)+len(*w.journey) == 0 && !mfa {
			return command.Misuse("nothing to change: pass --redirect, --logout-redirect, --scope, --journey or --require-mfa")
		}
		patch, err := w.patch()
		if err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			found, err := readClient(ctx, c, in, args[0])
			if err != nil {
				return err
			}
			if err := w.checkMember(ctx, c, in); err != nil {
				return err
			}
			if found.Public && len(*w.redirects) > 0 {
				patch[advancedClient]["javascriptOrigins"] = origins(*w.redirects)
			}
			raw, err := json.Marshal(patch)
			if err != nil {
				return err
			}
			if err := clientFault("change", in, args[0], c.ChangeOAuthClient(ctx, in, args[0], raw, 0)); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "changed client %s\n", command.Printable(args[0]))
			return nil
		})
	}
	return cmd
}

func clientsRotate(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-secret ID", Short: "Create a new client secret and print it", Args: command.Wants("ID"),
		Long: `Create a new client secret and print it. The secret cannot be shown again.

The old client secret stays valid for one day, which gives you time to update the
application. To revoke the old client secret immediately, pass --keep-old 0.`,
	}
	keep := cmd.Flags().Duration("keep-old", 24*time.Hour, "`duration` for which the old secret stays valid, such as 1h or 7d")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *keep < 0 {
			return command.Misuse("--keep-old: %s is negative: pass 0 to revoke the old secret immediately", *keep)
		}
		secret := rand.Text()
		raw, err := json.Marshal(clientBody{coreClient: {"userpassword": secret}})
		if err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			found, err := readClient(ctx, c, in, args[0])
			if err != nil {
				return err
			}
			if found.Public {
				return fmt.Errorf("client %s is public and has no secret; to get one, remove the client and add it without --public", args[0])
			}
			if err := clientFault("change", in, args[0], c.ChangeOAuthClient(ctx, in, args[0], raw, *keep)); err != nil {
				return err
			}
			if *keep >= time.Second {
				fmt.Fprintf(env.Stderr, "the old secret stays valid for %s\n", keep.Truncate(time.Second))
			} else {
				fmt.Fprintln(env.Stderr, "the old secret is revoked")
			}
			found.Secret = secret
			return describeClient(ctx, env, c, found, *asJSON)
		})
	}
	return cmd
}

func clientsRemove(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove ID", Short: "Remove an OAuth client", Args: command.Wants("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
				if err := clientFault("remove", in, args[0], c.DeleteOAuthClient(ctx, in, args[0])); err != nil {
					return err
				}
				fmt.Fprintf(env.Stderr, "removed client %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}
