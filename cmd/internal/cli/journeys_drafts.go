package cli

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/changelog"
	"sojourn/http/client"
)

func newJourneysDraftsCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "drafts", Short: "Manage the unpublished drafts of the journey editor"}
	return command.Group(cmd, newDraftsListCommand(env, member), newDraftsDiscardCommand(env, member))
}

func newDraftsListCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the drafts of a realm, with the author and time of the last edit", Args: command.RequireArgs(),
		Long: `List the drafts of a realm. Unlike the admin console, the command also lists drafts without
changes, which retain the YAML comments of a published journey.`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			drafts, err := c.JourneyDrafts(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("list drafts: %w", err)
			}
			return command.WriteList(env, *asJSON, drafts, []string{"JOURNEY", "TIME", "AUTHOR"}, func(d changelog.JourneyDraft) []string {
				return []string{d.Journey, d.Time.Local().Format(time.DateTime), d.Author}
			})
		})
	}
	return cmd
}

func newDraftsDiscardCommand(env command.Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "discard NAME", Short: "Discard the draft of a journey", Args: command.RequireArgs("NAME"),
		Long: "Discard the draft of a journey. You cannot undo this. The published journey does not change.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				if err := c.DeleteJourneyDraft(ctx, realmPath, args[0], ""); err != nil {
					return explainAttachmentError("discard", "draft", args[0], realmPath, err)
				}
				fmt.Fprintf(env.Stderr, "discarded the draft of journey %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}

// explainAttachmentError describes the failure of an action on a journey's draft or test file, which noun
// names.
func explainAttachmentError(action, noun, journey, realmPath string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no %s for journey %q in realm %s", noun, journey, realmPath)
	}
	return fmt.Errorf("%s the %s of journey %q: %w", action, noun, journey, err)
}
