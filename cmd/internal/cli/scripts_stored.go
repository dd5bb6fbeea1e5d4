package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"sojourn/actors/catalog"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/textfile"
)

// scriptContexts maps the values of --kind to PingAM's script contexts.
func scriptContexts() map[string]string {
	return map[string]string{
		"decision":        script.DecisionContext,
		"library":         "LIBRARY",
		"claims":          script.ClaimsContext,
		"access-token":    script.AccessTokenContext,
		"profile":         script.ProfileContext,
		"config-provider": "CONFIG_PROVIDER_NODE",
	}
}

// storedScript is a script of a realm.
type storedScript struct {
	tree.Script

	// revision is empty for a script that is built in or new.
	revision string
}

// kind returns the script's value of --kind, or its context if there is no such value.
func (s storedScript) kind() string {
	context := strings.TrimSuffix(catalog.ScriptDefinition(s.Script).Context, "_NEXT_GEN")
	if context == "" || context == "SCRIPTED_DECISION_NODE" {
		context = script.DecisionContext
	}
	for kind, known := range scriptContexts() {
		if strings.EqualFold(known, context) {
			return kind
		}
	}
	return context
}

// scriptAttributes returns the attributes that select a script's context and its version of the scripting API.
func scriptAttributes(context, evaluator string) map[string]json.RawMessage {
	return map[string]json.RawMessage{"context": wire.AppendString(nil, context), "evaluatorVersion": wire.AppendString(nil, evaluator)}
}

var errNoScript = errors.New("there is no script")

// findScript returns the script with a name or ID, which may be a built-in script that a realm can replace.
// If there is none, it returns errNoScript and an empty script with that name and an unused ID.
func findScript(ctx context.Context, c *client.Client, realmPath, name string) (storedScript, error) {
	listed, err := c.Scripts(ctx, realmPath)
	if err != nil {
		return storedScript{}, fmt.Errorf("list the scripts of realm %s: %w", realmPath, err)
	}
	byID := map[string]storedScript{}
	var named []string
	for _, raw := range listed {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return storedScript{}, fmt.Errorf("decode a script from the server: %w", err)
		}
		revision, _ := wire.Member(raw, "_rev") // DecodeScript has accepted the JSON
		byID[strings.ToLower(s.ID)] = storedScript{Script: s, revision: revision}
		if s.Name == name {
			named = append(named, s.ID)
		}
	}
	switch s, isID := byID[strings.ToLower(name)]; {
	case isID:
		return s, nil
	case len(named) == 1:
		return byID[strings.ToLower(named[0])], nil
	case len(named) > 1:
		return storedScript{}, fmt.Errorf("%d scripts are named %q: pass one of the IDs %s", len(named), name, strings.Join(named, ", "))
	}
	for _, id := range []string{script.DefaultClaimsScriptID, script.DefaultAccessTokenScriptID} {
		if d, _ := script.Builtin(id); (name == d.Name || name == id) && byID[id].revision == "" {
			return storedScript{Script: tree.Script{ID: id, Name: d.Name, Text: d.Text, Attributes: scriptAttributes(d.Context, cmp.Or(d.Evaluator, "1.0"))}}, nil
		}
	}
	id := config.ScriptID(name)
	if _, isTaken := byID[id]; isTaken {
		id = uuid.NewString()
	}
	return storedScript{Script: tree.Script{ID: id, Name: name}}, fmt.Errorf("%w %q in realm %s; \"sojourn scripts list\" shows all", errNoScript, name, realmPath)
}

func newScriptsShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Print the source code of a script", Args: command.RequireArgs("NAME"),
		Long: `Print the source code of the script with the name or ID NAME. To start a claims script from
the built-in one, pass the name "OIDC Claims Script".`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = runOnFound(member, findScript, func(_ context.Context, _ *client.Client, _ string, s storedScript) error {
		if *asJSON {
			return command.WriteJSON(env.Stdout, map[string]string{"_id": s.ID, "name": s.Name, "kind": s.kind(), "source": s.Text})
		}
		_, err := io.WriteString(env.Stdout, s.Text)
		return err
	})
	return cmd
}

func newScriptsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME FILE", Short: "Create or replace a script, and print its ID", Args: command.RequireArgs("NAME", "FILE"),
		Long: `Store the JavaScript in FILE ("-" for standard input) as the script NAME, and print its ID. A
new script needs --kind. An existing one, which you can also select by ID, retains its ID,
its kind and its version of the scripting API.

The server validates the script first. If it has errors, nothing is stored and the exit code
is 1. To use a claims or access-token script, run "sojourn scripts attach".`,
	}
	kinds := strings.Join(slices.Sorted(maps.Keys(scriptContexts())), ", ")
	kind := cmd.Flags().String("kind", "", "`kind` of a new script: "+kinds)
	legacy := cmd.Flags().Bool("legacy", false, "use PingAM's legacy scripting API (1.0); --legacy=false selects the next-generation API, as is the default for a new script")
	force := cmd.Flags().Bool("force", false, "store the script even if it has errors")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *kind != "" && scriptContexts()[*kind] == "" {
			return command.UsageErrorf("--kind: %q is not one of %s%s", *kind, kinds, textfile.DidYouMean(*kind, scriptContexts()))
		}
		source, err := readNonEmptyText(env, args[1])
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			return client.RetryOnConflict(ctx, func() error {
				s, err := findScript(ctx, c, realmPath, args[0])
				switch isNew := errors.Is(err, errNoScript); {
				case isNew && *kind == "":
					return fmt.Errorf("realm %s has no script %q: to create it, pass --kind with one of %s", realmPath, args[0], kinds)
				case isNew:
					s.Attributes = scriptAttributes(scriptContexts()[*kind], "2.0")
				case err != nil:
					return err
				case *kind != "" && *kind != s.kind():
					return fmt.Errorf("script %q has the kind %s, which cannot change: choose another name", s.Name, s.kind())
				}
				if cmd.Flags().Changed("legacy") {
					evaluator := map[bool]string{true: "1.0", false: "2.0"}[*legacy]
					maps.Copy(s.Attributes, scriptAttributes(cmp.Or(scriptContexts()[s.kind()], s.kind()), evaluator))
				}
				s.Language = "JAVASCRIPT"
				s.Text = source
				return storeScript(ctx, env, c, realmPath, s, command.InputName(args[1]), *force)
			})
		})
	}
	return cmd
}

// storeScript prints the errors that the server finds in s, which was read from file. It stores s if there are
// none, or if force is true.
func storeScript(ctx context.Context, env Env, c *client.Client, realmPath string, s storedScript, file string, force bool) error {
	body, err := tree.EncodeScript(s.Script)
	if err != nil {
		return err
	}
	problems, err := c.ValidateScript(ctx, realmPath, body)
	if err != nil {
		return fmt.Errorf("validate script %s in realm %s: %w", s.Name, realmPath, err)
	}
	for _, p := range problems {
		fmt.Fprintf(env.Stderr, "%s:%d:%d: %s\n", file, p.Line, p.Column, command.Printable(p.Message))
	}
	if len(problems) > 0 && !force {
		return fmt.Errorf("nothing was stored, because the script has %s: fix the script, or pass --force", pluralize(len(problems), "error"))
	}
	if err := c.PutScriptIfMatch(ctx, realmPath, s.ID, s.revision, body); err != nil {
		return fmt.Errorf("store script %s in realm %s: %w", s.Name, realmPath, err)
	}
	reportStored(env, "script", s.Name, realmPath, s.revision)
	fmt.Fprintln(env.Stdout, command.Printable(s.ID))
	return nil
}

func newScriptsRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove a script that nothing uses", Args: command.RequireArgs("NAME"),
		RunE: runOnFound(member, findScript, func(ctx context.Context, c *client.Client, realmPath string, s storedScript) error {
			if s.revision == "" {
				return fmt.Errorf("script %q is built in, and cannot be removed", s.Name)
			}
			if err := c.DeleteScript(ctx, realmPath, s.ID); err != nil {
				return fmt.Errorf("remove script %s from realm %s: %w", s.Name, realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "removed script %s\n", command.Printable(s.Name))
			return nil
		}),
	}
}
