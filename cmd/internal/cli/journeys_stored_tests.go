package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/journeytest"
	"sojourn/http/manage/journeys"
	"sojourn/internal/realm"
)

const storedTestsNoun = "stored test file"

func newJourneysStoredTestsCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "stored-tests", Short: "Manage the test files that are stored on the server",
		Long: `The server can store one test file for each journey. The journey editor runs that file before
you publish the journey, and "sojourn journeys test --stored NAME" runs it on this machine.`,
	}
	return command.Group(cmd, newStoredTestsDownloadCommand(env, member), newStoredTestsUploadCommand(env, member), newStoredTestsDeleteCommand(env, member))
}

func newStoredTestsDownloadCommand(env command.Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "download NAME", Short: "Write the stored tests of a journey to standard output", Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				text, _, err := c.JourneyTests(ctx, realmPath, args[0])
				if err != nil {
					return explainAttachmentError("read", storedTestsNoun, args[0], realmPath, err)
				}
				_, err = io.WriteString(env.Stdout, text)
				return err
			})
		},
	}
}

func newStoredTestsUploadCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "upload NAME FILE", Short: "Store a test file for a journey", Args: command.RequireArgs("NAME", "FILE"),
		Long: `Validate FILE ("-" for standard input), and store it as the tests of the journey NAME. The
command does not run the tests. All administrators of the realm can read the file, so do not
put real passwords in it.`,
	}
	replace := cmd.Flags().Bool("replace", false, "replace the tests that are already stored, including cases saved in the journey editor")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		data, err := command.ReadInput(env, args[1], maxTestFileBytes)
		if err != nil {
			return err
		}
		file, err := journeytest.ParseFile(data)
		if err != nil {
			return fmt.Errorf("%s: %w", command.InputName(args[1]), err)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if err := uploadTests(ctx, c, realmPath, args[0], string(data), *replace); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "stored %s for journey %s\n", pluralize(len(file.Cases), "case"), command.Printable(args[0]))
			return nil
		})
	}
	return cmd
}

// uploadTests stores text as the tests of a journey. Different stored tests are an error, unless replace is set.
func uploadTests(ctx context.Context, c *client.Client, realmPath, journey, text string, replace bool) error {
	stored, rev, err := c.JourneyTests(ctx, realmPath, journey)
	switch {
	case client.IsStatus(err, http.StatusNotFound):
	case err != nil:
		return explainAttachmentError("read", storedTestsNoun, journey, realmPath, err)
	case stored != text && !replace:
		return fmt.Errorf("journey %q already has other stored tests: download them first, or pass --replace", journey)
	}
	if _, err = c.PutJourneyTests(ctx, realmPath, journey, rev, text); err != nil {
		return fmt.Errorf("store the tests of journey %q: %w", journey, err)
	}
	return nil
}

func newStoredTestsDeleteCommand(env command.Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete the stored tests of a journey", Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				if err := c.DeleteJourneyTests(ctx, realmPath, args[0], ""); err != nil {
					return explainAttachmentError("delete", storedTestsNoun, args[0], realmPath, err)
				}
				fmt.Fprintf(env.Stderr, "deleted the stored tests of journey %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}

// loadStored fetches the stored tests of a journey, and builds the test suite from that journey or its draft.
func (r *testFileRunner) loadStored(ctx context.Context, c *client.Client, realmPath, name string, useDraft bool) error {
	r.path = "stored tests of " + command.Printable(name)
	text, _, err := c.JourneyTests(ctx, realmPath, name)
	if err != nil {
		return explainAttachmentError("read", storedTestsNoun, name, realmPath, err)
	}
	if r.file, err = journeytest.ParseFile([]byte(text)); err != nil {
		return fmt.Errorf("%s: %w", r.path, err)
	}
	r.file.Realm = realm.Name(realmPath)
	fetch := fetchPublishedJourney
	if useDraft {
		fetch = fetchDraftJourney
	}
	j, err := fetch(ctx, c, realmPath, name)
	if err != nil {
		return err
	}
	all, err := journeys.FetchWithDependencies(ctx, c, realmPath, j)
	if err != nil {
		return err
	}
	r.suite, err = journeytest.New(r.file, tree.Export{Journeys: all})
	return err
}

func fetchPublishedJourney(ctx context.Context, c *client.Client, realmPath, name string) (tree.Journey, error) {
	set, err := journeys.FetchSet(ctx, c, realmPath)
	if err == nil {
		err = journeys.AddDerived(ctx, c, set, name)
	}
	if err != nil {
		return tree.Journey{}, err
	}
	j, exists := set.Journey(name)
	if !exists {
		return j, fmt.Errorf("there is no published journey %q in realm %s; to test its draft, pass --draft", name, realmPath)
	}
	return j, nil
}

func fetchDraftJourney(ctx context.Context, c *client.Client, realmPath, name string) (tree.Journey, error) {
	stored, err := c.JourneyDraft(ctx, realmPath, name)
	if err != nil {
		return tree.Journey{}, explainAttachmentError("read", "draft", name, realmPath, err)
	}
	d, err := draft.Decode(name, stored.Content)
	if err != nil {
		return tree.Journey{}, fmt.Errorf("decode the draft of journey %q: %w", name, err)
	}
	j := d.Journey()
	if j.Tree == nil {
		return j, fmt.Errorf("the draft of journey %q is empty", name)
	}
	return j, nil
}
