package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

func journeysImport(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE [NAME...]", Short: "Import journeys with their nodes, scripts and email templates",
		Long: `Import the journeys in FILE ("-" for standard input) with their nodes, scripts and email
templates. The import replaces stored journeys, nodes, scripts and templates that have the
same name or ID. If you pass journey names, only those journeys are imported. Identity
providers in FILE are added if the realm lacks them.

The import first runs the same validation as "sojourn journeys check". An imported journey
may call other journeys that are already in the realm. Each journey is imported completely
or not at all. A journey with errors is skipped and makes the exit code 1. With --force, a
journey with errors is imported anyway, unless it cannot be parsed. Logins in progress
continue with the version of the journey that they started with.

If FILE omits a node's secret, such as an LDAP bind password, the import keeps the stored
secret. The stored secret is dropped if the imported node connects to a different server.

FILE can also be an exported directory, in any format that "sojourn journeys check" accepts.
If the directory contains several realms, only the journeys of the realm given with --realm
are imported.`,
		Args: command.Wants("FILE", "NAME..."),
	}
	force := cmd.Flags().Bool("force", false, "import journeys even if they have errors")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		export, err := readJourneys(cmd, env, args[0], args[1:]...)
		if err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			have, err := fetchInner(ctx, c, name, export)
			if err != nil {
				return err
			}
			has, err := fetchBeside(ctx, c, name)
			if err != nil {
				return err
			}
			quiet := command.Env{Stdout: env.Stderr, Stderr: env.Stderr}
			_, good, err := reportJourneys(ctx, quiet, have, export, has, false)
			if err != nil && !errors.Is(err, errJudged) {
				return err
			}
			tellProviders(ctx, env, c, name, good)
			return storeJourneys(ctx, env, c, name, export, good, *force)
		})
	}
	return cmd
}

// fetchInner reads the trees of a realm that an export calls. It fails where there is
// no such realm.
func fetchInner(ctx context.Context, c *client.Client, name string, export tree.Export) (*tree.Set, error) {
	have, looked := &tree.Set{Realm: realm.Name(name), Trees: map[string]*tree.Tree{}}, map[string]bool{"": true}
	var called []string
	for i, j := range export.Journeys {
		if i == 0 {
			called = append(called, j.Tree.Name)
		}
		for _, n := range j.Nodes {
			called = append(called, tree.InnerTreeName(n))
		}
	}
	for _, inner := range called {
		if looked[inner] {
			continue
		}
		looked[inner] = true
		raw, err := c.Tree(ctx, name, inner)
		if client.IsStatus(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("look for journey %q: %w", inner, err)
		}
		if have.Trees[inner], err = tree.DecodeTree(inner, raw); err != nil {
			return nil, fmt.Errorf("parse a stored journey: %w", err)
		}
	}
	return have, nil
}

// storeJourneys stores the good journeys of an export, with force all that can be read, and
// says which are not stored.
func storeJourneys(ctx context.Context, env command.Env, c *client.Client, name string, export tree.Export, good []tree.Journey, force bool) error {
	total, advice := len(export.Journeys)+len(export.Rejected), "fix them, or pass --force"
	if force {
		good, advice = export.Journeys, "fix them"
	}
	if len(good) == 0 && total > 0 {
		return fmt.Errorf("nothing was stored: %w; %s", errJudged, advice)
	}
	warnings, err := realmdir.KeepSecrets(ctx, c, name, good)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		fmt.Fprintln(env.Stderr, "warning:", command.Printable(warning))
	}
	line := command.NewProgress(env)
	defer line.Done()
	stored := 0
	var refused []string
	for i, journey := range good {
		line.Show("%d of %d: %s", i+1, len(good), command.Printable(journey.Tree.Name))
		err := storeJourney(ctx, c, name, journey, force)
		if err == nil {
			stored++
			continue
		}
		if !isRefusal(err) {
			return fmt.Errorf("store journey %q: %w; the %d journeys before it were stored, and it is safe to run the import again", journey.Tree.Name, err, stored)
		}
		refused = append(refused, fmt.Sprintf("not stored: journey %q: %s", journey.Tree.Name, command.Printable(err.Error())))
	}
	line.Done()
	for _, text := range refused {
		fmt.Fprintln(env.Stderr, text)
	}
	fmt.Fprintf(env.Stderr, "stored %d journeys in realm %s\n", stored, name)
	if stored < total {
		return fmt.Errorf("%d of %d journeys were not stored: %w; %s", total-stored, total, errJudged, advice)
	}
	return nil
}

// isRefusal reports whether a member refused what it was sent, so that it may take
// something else.
func isRefusal(err error) bool {
	refused, ok := errors.AsType[*client.Error](err)
	return ok && (refused.Status == http.StatusBadRequest || refused.Status == http.StatusRequestEntityTooLarge)
}

// storeJourney stores a journey in one step. A member of the first release, which
// cannot, gets one thing after the other.
func storeJourney(ctx context.Context, c *client.Client, name string, j tree.Journey, force bool) error {
	text, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
	if err != nil {
		return fmt.Errorf("encode the journey: %w", err)
	}
	if _, err = c.PutJourney(ctx, name, j.Tree.Name, text, force); client.IsStatus(err, http.StatusNotFound) {
		err = storeParts(ctx, c, name, j)
	}
	return err
}

// storeParts puts what a tree needs before the tree, so that no request meets a
// journey with half of its nodes.
func storeParts(ctx context.Context, c *client.Client, name string, j tree.Journey) error {
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		body, err := tree.EncodeScript(j.Scripts[id])
		if err == nil {
			_, err = c.PutScript(ctx, name, id, body)
		}
		if err != nil {
			return fmt.Errorf("script %s: %w", id, err)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		if _, err := c.PutEmailTemplate(ctx, name, id, j.EmailTemplates[id]); err != nil {
			return fmt.Errorf("email template %q: %w", id, err)
		}
	}
	types := nodes.Builtin()
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		n := j.Nodes[id]
		d, _ := types.Describe(n) // a type that only --force lets pass has no title
		body, err := tree.EncodeNodeForAPI(n, d)
		if err == nil {
			_, err = c.PutNode(ctx, name, n.Type, string(id), body)
		}
		if err != nil {
			return fmt.Errorf("node %s: %w", id, err)
		}
	}
	body, err := j.Tree.Encode()
	if err == nil {
		_, err = c.PutTree(ctx, name, j.Tree.Name, body)
	}
	return err
}
