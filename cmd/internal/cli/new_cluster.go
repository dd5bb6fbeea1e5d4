package cli

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/daemon"
)

func newNewClusterCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "new-cluster FROM TO", Short: "Turn a copied or surviving data directory into a new cluster",
		Long: `Create a new one-member cluster in the empty data directory TO, from the data directory FROM
of a stopped member. The new cluster has its own ID, so it never mixes with the old one.

For a copy of a cluster that still runs, such as a staging system, pass --new-secret FILE.
The command creates that file unless it exists. The copy gets the users and the
configuration, but new signing keys and no sessions or tokens, so nothing that it issues is
valid in the original cluster.

For the last member of a cluster that has permanently lost its quorum, pass --survivor. It
keeps the cluster secret, the signing keys, and all sessions and tokens. Never start the
other members with their old data again.

The command does not change FROM, and you can run it again if it is interrupted. It needs
free space in TO for three times the size of FROM.`,
		Args: command.RequireArgs("FROM", "TO"),
	}
	member := command.AddMemberFlags(env, cmd)
	newSecretFile := cmd.Flags().String("new-secret", "", "create a copy, whose cluster secret is in this `file`")
	survivor := cmd.Flags().Bool("survivor", false, "replace a lost cluster, and keep its secret, keys and sessions")
	keyFile := cmd.Flags().String("encryption-key", "", "the member's encryption.keyFile `file`, if it uses one")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *survivor == (*newSecretFile != "") {
			return command.UsageErrorf("pass either --new-secret FILE for a copy of a running cluster, or --survivor to replace a lost one")
		}
		oldSecret, err := member.Secret()
		if err != nil {
			return err
		}
		cluster := daemon.NewCluster{From: args[0], To: args[1], Secret: oldSecret, KeyFile: *keyFile}
		secretToUse := "the same secret"
		if !*survivor {
			if err := command.CreateSecretFile(*newSecretFile); err != nil && !errors.Is(err, fs.ErrExist) {
				return err
			}
			newSecret, err := command.ReadSecret(*newSecretFile, false)
			if err != nil {
				return err
			}
			cluster.NewSecret = &newSecret
			secretToUse = "the secret in " + *newSecretFile
		}
		if err := cluster.Create(cmd.Context()); err != nil {
			return fmt.Errorf("create the cluster: %w", err)
		}
		fmt.Fprintf(env.Stderr, "created a new cluster in %s: start one member with this data directory and %s, and any others with empty directories\n", cluster.To, secretToUse)
		return nil
	}
	return cmd
}
