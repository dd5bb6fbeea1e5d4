package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/webhooks"
)

func newWebhooksCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "webhooks", Short: "Manage the webhooks that send SMS messages or report logouts"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newWebhooksListCommand(env, member), newWebhooksShowCommand(env, member), newWebhooksSetCommand(env, member),
		newWebhooksRemoveCommand(env, member))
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
			all, err := webhooks.List(ctx, c, realmPath)
			if err != nil {
				return err
			}
			rows := make([]webhookRow, len(all))
			for i, w := range all {
				rows[i] = webhookRow{Name: w.Name, Method: w.EffectiveMethod(), Host: w.Host()}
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
	cmd.RunE = runOnFound(member, webhooks.Find, func(_ context.Context, _ *client.Client, _ string, w webhooks.Webhook) error {
		details := webhookDetails{Name: w.Name, Method: w.EffectiveMethod(), URL: w.URL, Headers: map[string]*string{}, Body: w.Body}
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
		RunE: runOnFound(member, webhooks.Find, func(ctx context.Context, c *client.Client, realmPath string, w webhooks.Webhook) error {
			if err := c.DeleteWebhook(ctx, realmPath, w.Name); err != nil {
				return fmt.Errorf("remove webhook %s from realm %s: %w", w.Name, realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "removed webhook %s\n", command.Printable(w.Name))
			return nil
		}),
	}
}
