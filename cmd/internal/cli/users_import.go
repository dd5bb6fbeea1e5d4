package cli

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/userimport"
	"sojourn/internal/users/userfile"
)

const usersImportHelp = `Import users from FILE ("-" for standard input) into a realm. Existing users are skipped
unless you pass --overwrite. The command prints how it interpreted each column or field:
stored as something that has a meaning in Sojourn, kept as an ordinary attribute, or left
out. Check the interpretation with --dry-run first, and correct it with --map and --drop.

The format is detected automatically:

  JSON      the output of "sojourn users export", and users from PingAM, PingIDM, Keycloak,
            Auth0, Okta, Microsoft Graph, Google Workspace, Django and SCIM
  CSV       a table with a column for the user name or the email address, such as the
            tables of Okta, Microsoft Entra and Google Workspace; common column names are
            also recognized in German, French, Spanish and Italian
  LDIF      the output of slapcat, ldapsearch or ldifde, with its groups
  Authelia  users_database.yml
  htpasswd  the password files of Apache and nginx

A user without a user name is named by the email address. Blocked, suspended and expired
accounts are imported as disabled. A temporary password must be changed at the next login.

The target of --map is any name that the import recognizes, such as userName, email,
firstName, lastName, groups, passwordHash, enabled, disabled, expires, emailVerified,
mustChangePassword or mfaEnabled, or else the name of an attribute.

Passwords, hashes and other secrets are never stored as ordinary attributes. You can import
argon2, bcrypt, scrypt, yescrypt, PBKDF2, SHA-crypt, MD5 crypt, apr1 and {SSHA}-family
hashes. Weak hashes are hashed again. An entry is invalid if its hash cannot be verified,
or if its password is not hashed and you do not pass --plaintext-passwords. To import such
users without a password, import FILE again with --drop for that field.

A user who had a second factor that cannot be imported cannot log in until you run "sojourn
users remove-device NAME oath".

A file from another system grants a group that carries a role only if you name the group in
--allow-group or --map-group. Sojourn's own JSON format is restored exactly, with roles and
groups. Its optional field "admin":true makes the user an administrator of the realm.

  {"name":"bob","attributes":{"mail":["bob@example.com"]},"hash":"$2b$10$...","status":"active"}

With --overwrite, the values in FILE replace those of existing users, while omitted
attributes and empty values change nothing. A user keeps the current password if FILE has no
hash, or the same hash that was imported before. A new hash revokes the user's sessions,
remember-me cookies and tokens. To change the credentials, email address or phone number of
a user who has a role, also pass --allow-administrators.

The attribute entryUUID is the user's ID, which applications may receive as the "sub" claim.
A new user without an ID gets a random one, and an entry with another user's ID is rejected.
So is an entry with an existing username but a different ID, unless you add
--allow-different-id to --overwrite. The entry then replaces that account, whose password
and devices are deleted. An LDIF or Keycloak entry updates the account instead, which keeps
its ID.

Invalid entries are reported and make the exit code 1, but the others are still imported. Of
several entries with the same username, only the first is used. An entry may have up to
256 KiB, an LDIF file 2000 MiB, and a YAML file 64 MiB.`

func newUsersImportCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "import FILE", Short: "Import users with their password hashes", Long: usersImportHelp, Args: command.RequireArgs("FILE")}
	flags := addUserImportFlags(cmd)
	mappings := cmd.Flags().StringArray("map", nil, "read a column or field under another name, as `COLUMN=TARGET` (repeatable)")
	dropped := cmd.Flags().StringArray("drop", nil, "leave out this `COLUMN` or field (repeatable)")
	sourceRealm := cmd.Flags().String("source-realm", "", "the realm to read from a Keycloak export of several realms, by `name`")
	asJSON := cmd.Flags().Bool("json", false, "also print the result as JSON, with the names of all affected users")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		im, err := flags.newImport(env)
		if err != nil {
			return err
		}
		im.Options.SourceRealm, im.Options.RejectUnusablePasswords = *sourceRealm, true
		if im.Options.Fields, err = parseFieldMapping(*mappings, *dropped); err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if im.Overwrite && !cmd.Flags().Changed("realm") {
				im.Options.ImplicitTarget = realm
			}
			if err := im.ReadPolicy(ctx, c, realm); err != nil {
				return err
			}
			result, err := im.importFile(ctx, c, realm, args[0])
			if result == nil {
				return err
			}
			err = cmp.Or(err, im.report(result))
			if *asJSON {
				err = cmp.Or(err, command.WriteJSON(env.Stdout, result))
			}
			return err
		})
	}
	return member.AddRetryFlag(cmd)
}

// userImportFlags holds the flags of every command that imports users.
type userImportFlags struct {
	existing                     client.ImportOptions
	dryRun, plaintextPasswords   bool
	groupMappings, allowedGroups []string
}

func addUserImportFlags(cmd *cobra.Command) *userImportFlags {
	f := &userImportFlags{}
	cmd.Flags().BoolVar(&f.existing.Overwrite, "overwrite", false, "update existing users with the values in the file")
	cmd.Flags().BoolVar(&f.existing.AllowDifferentID, "allow-different-id", false, "with --overwrite, accept entries whose ID differs from the existing user's")
	cmd.Flags().BoolVar(&f.existing.AllowAdministrators, "allow-administrators", false, "with --overwrite, change the credentials of users who have a role")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "report what would be imported, and change nothing")
	cmd.Flags().BoolVar(&f.plaintextPasswords, "plaintext-passwords", false, "accept passwords that are not hashed, as temporary passwords")
	cmd.Flags().StringArrayVar(&f.groupMappings, "map-group", nil, "rename a group of the file, as `FROM=TO`; an empty TO leaves it out (repeatable)")
	cmd.Flags().StringArrayVar(&f.allowedGroups, "allow-group", nil, "let the file grant this `group` although it carries a role (repeatable)")
	return f
}

// newImport returns an import with the options that the flags specify.
func (f *userImportFlags) newImport(env Env) (*userImport, error) {
	groups, err := userimport.ParseGroupMappings(f.groupMappings)
	if err != nil {
		return nil, fmt.Errorf("--map-group %w", err)
	}
	for _, group := range f.allowedGroups {
		groups[group] = append(groups[group], group)
	}
	options := userfile.Options{Groups: groups, PlaintextPasswords: f.plaintextPasswords}
	return &userImport{userimport.Importer{Options: options, ImportOptions: f.existing, DryRun: f.dryRun}, env}, nil
}

// parseFieldMapping converts the values of --map and --drop to userfile.Options.Fields.
func parseFieldMapping(mappings, dropped []string) (map[string][]string, error) {
	fields := map[string][]string{}
	for _, mapping := range mappings {
		column, target, ok := userimport.CutMapping(mapping)
		if !ok || target == "" {
			return nil, fmt.Errorf("--map %q is not COLUMN=TARGET; to leave a column out, use --drop", mapping)
		}
		fields[column] = append(fields[column], target)
	}
	for _, column := range dropped {
		if len(fields[column]) > 0 {
			return nil, fmt.Errorf("%q is in both --map and --drop: remove it from one", column)
		}
		fields[column] = nil
	}
	return fields, nil
}
