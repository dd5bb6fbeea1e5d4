package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

func newJourneysAddCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add [NAME...]", Short: "Add built-in journeys to a realm",
		Long: `Add built-in journeys to a realm, with the inner journeys, scripts and email templates that
they need. Existing journeys and templates are not changed. Without NAME, the command lists
the built-in journeys:

` + formatBuiltInJourneyTable() + `
To customize a journey, print its YAML file with --show and edit it. Then load it with
"sojourn journeys import", or put it in the directory of "sojourn serve --realms".`,
		Args: command.RequireArgs("NAME..."),
	}
	show := cmd.Flags().Bool("show", false, "print the journey's YAML file instead of adding it")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		export, err := builtin.LoadJourneys(names...)
		switch {
		case err != nil:
			return command.UsageErrorf("%w", err)
		case len(names) == 0:
			_, err = fmt.Fprint(env.Stdout, formatBuiltInJourneyTable())
			return err
		case *show && len(names) > 1:
			return command.UsageErrorf("--show prints one file at a time: pass a single name")
		case *show:
			return printBuiltInJourney(env, names[0])
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			return addMissingJourneys(ctx, env, c, realmPath, export)
		})
	}
	return member.AddRetryFlag(cmd)
}

// formatBuiltInJourneyTable returns one line with the name and description of each built-in journey
// file. Files that contain only inner journeys are left out.
func formatBuiltInJourneyTable() string {
	var table strings.Builder
	for _, f := range builtin.Files() {
		if !f.Inner {
			fmt.Fprintf(&table, "  %-20s %s\n", f.Name, f.Description())
		}
	}
	return table.String()
}

// printBuiltInJourney prints the YAML file of the named built-in journey. It also lists, on
// standard error, the files of the inner journeys that the journey calls.
func printBuiltInJourney(env command.Env, name string) error {
	files, err := builtin.FilesWithDependencies(name)
	if err != nil {
		return err
	}
	if _, err := env.Stdout.Write(files[0].Text); err != nil {
		return err
	}
	var others []string
	for _, f := range files[1:] {
		others = append(others, f.Name)
	}
	if len(others) > 0 {
		fmt.Fprintf(env.Stderr, "this journey calls the journeys of %s: print each of them with --show too\n", strings.Join(others, ", "))
	}
	return nil
}

// addMissingJourneys stores the journeys and email templates of export that the realm does not have
// yet. Existing journeys and templates are not changed.
func addMissingJourneys(ctx context.Context, env command.Env, c *client.Client, realmPath string, export tree.Export) error {
	var emailJourneys []string
	for _, j := range export.Journeys {
		if len(j.EmailTemplateNames()) > 0 {
			emailJourneys = append(emailJourneys, j.Tree.Name)
		}
	}
	additions, err := journeys.AddMissing(ctx, c, realmPath, export.Journeys)
	for _, j := range additions {
		if j.Existed {
			fmt.Fprintf(env.Stderr, "journey %s already exists and was not changed\n", j.Name)
			continue
		}
		for _, template := range j.ExistingTemplates {
			fmt.Fprintf(env.Stderr, "email template %s already exists and was not changed\n", template)
		}
		fmt.Fprintf(env.Stderr, "added journey %s to realm %s\n", j.Name, realmPath)
	}
	if err != nil {
		return err
	}
	return warnIfNoSMTP(ctx, env, c, emailJourneys)
}

// warnIfNoSMTP prints a warning if emailJourneys, the names of journeys that send email, is not
// empty and the server has no SMTP server configured.
func warnIfNoSMTP(ctx context.Context, env command.Env, c *client.Client, emailJourneys []string) error {
	if len(emailJourneys) == 0 {
		return nil
	}
	members, err := c.Members(ctx)
	if client.IsStatus(err, http.StatusForbidden) { // listing members requires a role in the top-level realm
		return nil
	}
	if err != nil {
		return fmt.Errorf("check whether the server can send email: %w", err)
	}
	for _, m := range members {
		if m.Self && m.Mail != nil && !*m.Mail {
			fmt.Fprintf(env.Stderr, "%s: emails cannot be sent, because no SMTP server is configured: set mail.host and mail.from (see docs/guides/email.md)\n", strings.Join(emailJourneys, ", "))
		}
	}
	return nil
}
