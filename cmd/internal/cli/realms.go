package cli

import (
	"context"
	"fmt"
	"net/http"
	"path"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func newRealmsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "realms", Short: "Manage realms and their settings"}
	member := command.AddMemberFlags(env, cmd)
	return command.Group(cmd, newRealmsListCommand(env, member), newRealmsCreateCommand(env, member), newRealmsDeleteCommand(env, member),
		newRealmsSettingsCommand(env, member), newRealmsGetCommand(env, member), newRealmsSetCommand(env, member), newRealmsSetLogoCommand(env, member), newRealmsResetCommand(env, member),
		newRealmsExportCommand(env, member), newRealmsApplyCommand(env, member), newRealmsSchemaCommand(env),
		newRealmsImportCommand(env, member), newRealmsImportAMCommand(env, member), newRealmsImportKeycloakCommand(env, member))
}

type realmRow struct {
	Realm string `json:"realm"`
}

func newRealmsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List all realms", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			paths, err := c.Realms(ctx)
			if err != nil {
				return fmt.Errorf("list realms: %w", err)
			}
			all := make([]realmRow, len(paths))
			for i, p := range paths {
				all[i].Realm = p
			}
			return command.WriteList(env, *asJSON, all, []string{"REALM"}, func(r realmRow) []string { return []string{r.Realm} })
		})
	}
	return cmd
}

func newRealmsCreateCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create PATH", Short: "Create a realm, such as /alpha or /alpha/eu", Args: command.RequireArgs("PATH"),
		Long: `Create a realm, which has its own users, journeys, clients and settings. Its parent realm
must exist.

Unless you pass --empty, the realm gets the built-in journey Login, so its login page works
at once. You can replace that journey by importing one of the same name. Realms that are
created through the REST API start without any journey.`,
	}
	empty := cmd.Flags().Bool("empty", false, "do not add the built-in journey Login")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realmPath, err := parseSubrealmPath(args[0])
		if err != nil {
			return err
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			create := c.CreateRealmWithLogin
			if *empty {
				create = c.CreateRealm
			}
			if err := create(ctx, path.Dir(realmPath), path.Base(realmPath)); err != nil {
				return fmt.Errorf("create realm %s: %w", realmPath, explainCreateRealmError(realmPath, err))
			}
			fmt.Fprintf(env.Stderr, "created realm %s\n", realmPath)
			if !*empty {
				if _, err := c.Tree(ctx, realmPath, "Login"); client.IsStatus(err, http.StatusNotFound) {
					return fmt.Errorf("the realm has no journey, because a server of release 0.4.0 adds none: run \"sojourn journeys add login --realm %s\"", realmPath)
				}
				fmt.Fprintf(env.Stderr, "added journey Login to realm %s\n", realmPath)
			}
			warnIfDefaultJourneyMissing(ctx, env, c, realmPath)
			return nil
		})
	}
	return cmd
}

// explainCreateRealmError adds a hint to err if the realm already exists or its parent realm may be
// missing.
func explainCreateRealmError(realmPath string, err error) error {
	switch {
	case client.IsStatus(err, http.StatusConflict):
		return fmt.Errorf("%w; \"sojourn realms list\" shows the existing realms", err)
	case path.Dir(realmPath) != "/" && (client.IsStatus(err, http.StatusBadRequest) || client.IsStatus(err, http.StatusNotFound)):
		return fmt.Errorf("%w; check that its parent realm %s exists", err, path.Dir(realmPath))
	}
	return err
}

func newRealmsDeleteCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "delete PATH --yes", Short: "Delete a realm with its users, journeys and settings", Args: command.RequireArgs("PATH")}
	yes := cmd.Flags().Bool("yes", false, "confirm the deletion")
	dryRun := cmd.Flags().Bool("dry-run", false, "print what would be deleted as JSON, and delete nothing")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realmPath, err := parseSubrealmPath(args[0])
		if err != nil {
			return err
		}
		if *dryRun {
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				contents, err := c.RealmContents(ctx, realmPath)
				if err != nil {
					return fmt.Errorf("count the contents of realm %s: %w", realmPath, err)
				}
				return command.WriteJSON(env.Stdout, contents)
			})
		}
		if !*yes {
			return command.UsageErrorf("this permanently deletes the users, journeys and settings of %s: pass --yes to confirm", realmPath)
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			err := c.DeleteRealm(ctx, realmPath)
			if client.IsStatus(err, http.StatusNotFound) {
				return fmt.Errorf("delete realm %s: %w: there is no such realm; \"sojourn realms list\" shows all", realmPath, err)
			}
			if err != nil {
				return fmt.Errorf("delete realm %s: %w", realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "deleted realm %s\n", realmPath)
			return nil
		})
	}
	return cmd
}

// parseSubrealmPath parses a realm path such as /alpha. It returns a usage error for the top-level
// realm "/".
func parseSubrealmPath(arg string) (string, error) {
	realmPath, err := command.ParseRealmFlag(arg)
	if err == nil && realmPath == "/" {
		err = command.UsageErrorf("the top-level realm / cannot be created or deleted: pass a path such as /alpha")
	}
	return realmPath, err
}
