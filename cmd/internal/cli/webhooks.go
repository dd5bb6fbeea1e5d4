package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func newWebhooksCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "webhooks", Short: "Manage the webhooks that send SMS messages or report logouts"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newWebhooksListCommand(env, member), newWebhooksShowCommand(env, member), newWebhooksSetCommand(env, member),
		newWebhooksRemoveCommand(env, member))
}

// webhook is a webhook in the format of the REST API.
type webhook struct {
	Name     string            `json:"_id"`
	Revision string            `json:"_rev,omitempty"`
	Method   string            `json:"method,omitempty"`
	URL      string            `json:"url"`
	Headers  map[string]string `json:"headers"`
	Body     string            `json:"body"`
}

func (w webhook) method() string { return cmp.Or(w.Method, "POST") }

// host returns the host of the webhook's URL, whose other parts can be secret.
func (w webhook) host() string {
	u, err := url.Parse(w.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

func fetchWebhooks(ctx context.Context, c *client.Client, realmPath string) ([]webhook, error) {
	listed, err := c.Webhooks(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list the webhooks of realm %s: %w", realmPath, err)
	}
	all := make([]webhook, len(listed))
	for i, raw := range listed {
		if err := json.Unmarshal(raw, &all[i]); err != nil {
			return nil, fmt.Errorf("decode a webhook from the server: %w", err)
		}
	}
	return all, nil
}

var errNoWebhook = errors.New("there is no webhook")

// findWebhook returns the webhook with a name. If there is none, it returns errNoWebhook and an empty one.
func findWebhook(ctx context.Context, c *client.Client, realmPath, name string) (webhook, error) {
	all, err := fetchWebhooks(ctx, c, realmPath)
	if at := slices.IndexFunc(all, func(w webhook) bool { return w.Name == name }); at >= 0 {
		return all[at], nil
	}
	return webhook{Name: name}, cmp.Or(err, fmt.Errorf("%w %q in realm %s; \"sojourn webhooks list\" shows all", errNoWebhook, name, realmPath))
}

func newWebhooksListCommand(env Env, member *command.Member) *cobra.Command {
	type webhookRow struct {
		Name   string `json:"name"`
		Method string `json:"method"`
		Host   string `json:"host"`
	}
	cmd := &cobra.Command{Use: "list", Short: "List the webhooks of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, err := fetchWebhooks(ctx, c, realmPath)
			if err != nil {
				return err
			}
			rows := make([]webhookRow, len(all))
			for i, w := range all {
				rows[i] = webhookRow{Name: w.Name, Method: w.method(), Host: w.host()}
			}
			return command.WriteList(env, *asJSON, rows, []string{"WEBHOOK", "METHOD", "HOST"}, func(row webhookRow) []string {
				return []string{row.Name, row.Method, row.Host}
			})
		})
	}
	return cmd
}

func newWebhooksShowCommand(env Env, member *command.Member) *cobra.Command {
	type webhookDetails struct {
		Name    string             `json:"name"`
		Method  string             `json:"method"`
		URL     string             `json:"url"`
		Headers map[string]*string `json:"headers"` // a hidden value is null
		Body    string             `json:"body"`
	}
	cmd := &cobra.Command{Use: "show NAME", Short: "Show a webhook, without the values of its headers", Args: command.RequireArgs("NAME")}
	includeSecrets := cmd.Flags().Bool("include-secrets", false, "also print the values of the headers")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = runOnFound(member, findWebhook, func(_ context.Context, _ *client.Client, _ string, w webhook) error {
		details := webhookDetails{Name: w.Name, Method: w.method(), URL: w.URL, Headers: map[string]*string{}, Body: w.Body}
		for name, value := range w.Headers {
			details.Headers[name] = nil
			if *includeSecrets {
				details.Headers[name] = &value
			}
		}
		if *asJSON {
			return command.WriteJSON(env.Stdout, details)
		}
		t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
		printRow := func(label, value string) { fmt.Fprintf(t, "%s\t%s\n", label, command.Printable(value)) }
		printRow("name", details.Name)
		printRow("method", details.Method)
		printRow("URL", details.URL)
		for _, name := range slices.Sorted(maps.Keys(details.Headers)) {
			printRow("header", name+": "+*cmp.Or(details.Headers[name], new("(hidden)")))
		}
		for line := range strings.Lines(details.Body) {
			printRow("body", strings.TrimSuffix(line, "\n"))
		}
		return t.Flush()
	})
	return cmd
}

func newWebhooksRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove a webhook", Args: command.RequireArgs("NAME"),
		Long: "Remove a webhook. Journeys that name it can no longer send their messages or report logouts.",
		RunE: runOnFound(member, findWebhook, func(ctx context.Context, c *client.Client, realmPath string, w webhook) error {
			if err := c.DeleteWebhook(ctx, realmPath, w.Name); err != nil {
				return fmt.Errorf("remove webhook %s from realm %s: %w", w.Name, realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "removed webhook %s\n", command.Printable(w.Name))
			return nil
		}),
	}
}
