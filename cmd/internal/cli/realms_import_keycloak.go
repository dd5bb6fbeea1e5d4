package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/keycloak"
	"sojourn/internal/textencoding"
)

func newRealmsImportKeycloakCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import-keycloak PATH", Short: "Move a realm from Keycloak, with its users, clients and identity providers", Args: command.RequireArgs("PATH"),
		Long: `Import the realms of a Keycloak export. PATH is the file or the directory that "kc.sh
export" wrote. The Keycloak realm "shop" becomes the realm /shop, which is created if needed.
If the export has several realms, all except "master" are imported.

The command imports groups, users with their passwords, authenticator apps, passkeys and
identity provider links, OpenID Connect clients, identity providers, and the settings that
have an equivalent. It adds the built-in journeys for the realm's login features. It lists
everything that it leaves out, and what you still have to do.

You can run the command again. It adds what is missing, and never changes existing groups,
clients, identity providers or journeys. It changes existing users, and settings that the
realm already has, only with --overwrite. It always tightens the realm's MFA policy to that
of Keycloak, and never loosens it.`,
	}
	flags := addUserImportFlags(cmd)
	cmd.Flags().Lookup("overwrite").Usage = "update existing users and settings with the values in the export"
	source := cmd.Flags().String("source-realm", "", "import only the Keycloak realm with this `name`")
	target := cmd.Flags().String("to", "", "import into the realm at this `path`, such as / or /alpha")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realms, err := readKeycloakExport(env, args[0], *source)
		if err != nil {
			return err
		}
		if len(realms) > 1 && *target != "" {
			return command.UsageErrorf("--to applies to one realm, but the export has %d: select one with --source-realm", len(realms))
		}
		var moves []*keycloakMove
		for _, realm := range realms {
			move, err := planKeycloakMove(env, flags, realm, *target)
			if err != nil {
				return err
			}
			moves = append(moves, move)
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
			for _, move := range moves {
				err = errors.Join(err, move.run(ctx, c))
			}
			return err
		})
	}
	return member.AddRetryFlag(cmd)
}

// readKeycloakExport returns the realms to import from a file or a directory. source, if set, selects
// one realm.
func readKeycloakExport(env Env, path, source string) ([]*keycloak.Realm, error) {
	files, err := listKeycloakFiles(path)
	if err != nil {
		return nil, err
	}
	var export keycloak.Export
	for _, name := range files {
		file, _, err := command.OpenInput(env, name)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(export.AddFile(name, textencoding.NewReader(file)), file.Close()); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
	}
	var names []string
	var selected []*keycloak.Realm
	for _, realm := range export.Realms {
		names = append(names, realm.Name)
		switch {
		case source == "" && realm.Name == "master" && len(export.Realms) > 1:
			fmt.Fprintln(env.Stderr, "left out: the realm master, which administers Keycloak; to import it, pass --source-realm master")
		case source == "" || source == realm.Name:
			selected = append(selected, realm)
		}
	}
	if len(selected) == 0 {
		return nil, fmt.Errorf("found nothing to import in %s, which has the Keycloak realms %.80q: check the path and --source-realm", path, names)
	}
	return selected, nil
}

// listKeycloakFiles returns path if it is a file, and otherwise the JSON files in that directory.
func listKeycloakFiles(path string) (files []string, err error) {
	info, err := os.Stat(path)
	switch {
	case path == "-", err == nil && !info.IsDir() && !info.Mode().IsRegular():
		return nil, command.UsageErrorf("the export is read twice, so it cannot come from a pipe: pass a file or a directory")
	case err != nil:
		return nil, fmt.Errorf("%w; check the path of the export", err)
	case !info.IsDir():
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".json") && !strings.HasPrefix(entry.Name(), ".") {
			files = append(files, filepath.Join(path, entry.Name()))
		}
	}
	return files, err
}

// planKeycloakMove translates a realm. target is the value of --to.
func planKeycloakMove(env Env, flags *userImportFlags, realm *keycloak.Realm, target string) (*keycloakMove, error) {
	users, err := flags.newImport(env)
	if err != nil {
		return nil, err
	}
	users.Options.SourceRealm = realm.Name
	move := &keycloakMove{env: env, source: realm, users: users}
	if move.realmPath, err = command.ParseRealmFlag(cmp.Or(target, "/"+realm.Name)); err != nil {
		return nil, fmt.Errorf("import the Keycloak realm %.80q: %w; choose a realm with --source-realm and --to", realm.Name, err)
	}
	move.plan, err = keycloak.Translate(realm, users.Options.Groups)
	return move, err
}
