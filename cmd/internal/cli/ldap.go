package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/internal/realm"
)

func newLDAPCommand(env command.Env) *cobra.Command {
	return command.Group(&cobra.Command{Use: "ldap", Short: "Test the connection to LDAP or Active Directory"}, newLDAPTestCommand(env))
}

func newLDAPTestCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test [USER]", Short: "Test an LDAP directory and show how a user is read",
		Long: `Test the connection to each server of a realm's LDAP directory, and show how Sojourn
interprets the directory. With USER, also show the user's entry, ID, account state, groups
and attributes, or why the user is not found. USER can be any name that the login page accepts.

The command reads the same configuration as "sojourn serve", and needs no running server. It
changes nothing and does not log the user in. The exit code is 1 if any line reports "fault".`,
		Args: func(cmd *cobra.Command, args []string) error {
			return command.RequireArgs()(cmd, args[min(1, len(args)):])
		},
	}
	flags := addConfigFlags(cmd)
	realmPath := cmd.Flags().String("realm", "", "`path` of the realm (default: the only realm with an LDAP directory)")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		loaded, err := flags.load(env)
		if err != nil {
			return formatConfigError(err)
		}
		if err := checkLDAPConfig(loaded); err != nil {
			return formatConfigError(err)
		}
		directory, err := selectDirectory(loaded.Config.LDAP, *realmPath)
		if err != nil {
			return err
		}
		findings, _ := daemon.NewLDAPCheck(directory, loaded.Config.CA).Examine(cmd.Context(), strings.Join(args, ""))
		return reportFindings(env, findings, *asJSON)
	}
	return cmd
}

// checkLDAPConfig validates the server's configuration, but reports only the errors under the key
// "ldap". An LDAP connection can therefore be tested before the rest of the server is set up.
func checkLDAPConfig(loaded config.Loaded) error {
	invalid, ok := errors.AsType[*config.InvalidError](loaded.Check(daemon.Check))
	if !ok {
		return nil
	}
	invalid.Problems = slices.DeleteFunc(invalid.Problems, func(p config.Problem) bool { return !strings.HasPrefix(p.Key, "ldap") })
	if len(invalid.Problems) == 0 {
		return nil
	}
	return invalid
}

// selectDirectory returns the LDAP directory of a realm, or the only one if realmPath is empty.
func selectDirectory(directories []config.LDAP, realmPath string) (config.LDAP, error) {
	if len(directories) == 0 {
		return config.LDAP{}, errors.New(`the configuration has no "ldap" entry: pass the server's configuration file with --config, or test a stored directory in the admin console`)
	}
	if realmPath == "" && len(directories) == 1 {
		return directories[0], nil
	}
	var realms []string
	for _, directory := range directories {
		if realmPath != "" && realm.Name(directory.Realm).Key() == realm.Name("/"+strings.Trim(realmPath, "/")).Key() {
			return directory, nil
		}
		realms = append(realms, directory.Realm)
	}
	return config.LDAP{}, fmt.Errorf("pass --realm with a realm that has an LDAP directory: %s", strings.Join(realms, ", "))
}
