package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/ready"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
)

func journeysAdd(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add [NAME...]", Short: "Add built-in journeys to a realm",
		Long: `Add built-in journeys to a realm, with the inner journeys, scripts and email templates that
they need. Existing journeys and templates are not changed. Without NAME, the command lists
the built-in journeys:

` + readyTable() + `
To customize a journey, print its YAML file with --show and edit the file. Then load the
file with "sojourn journeys import", or put the file in the directory of "sojourn serve
--realms".`,
		Args: command.Wants("NAME..."),
	}
	show := cmd.Flags().Bool("show", false, "print the journey's YAML file instead of adding it")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		export, err := ready.Journeys(names...)
		switch {
		case err != nil:
			return command.Misuse("%w", err)
		case len(names) == 0:
			_, err = fmt.Fprint(env.Stdout, readyTable())
			return err
		case *show && len(names) > 1:
			return command.Misuse("--show prints one file at a time: pass a single name")
		case *show:
			return showReady(env, names[0])
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			return addJourneys(ctx, env, c, name, export)
		})
	}
	return cmd
}

// readyTable has a line for each file of ready journeys that people begin.
func readyTable() string {
	var table strings.Builder
	for _, f := range ready.Files() {
		if !f.Inner {
			fmt.Fprintf(&table, "  %-20s %s\n", f.Name, f.About())
		}
	}
	return table.String()
}

// showReady writes the file of a name, and says which others belong to it.
func showReady(env command.Env, name string) error {
	files, err := ready.With(name)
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

// addJourneys stores what a realm does not have yet.
func addJourneys(ctx context.Context, env command.Env, c *client.Client, name string, export tree.Export) error {
	have, err := realmdir.FetchTrees(ctx, c, name)
	if err != nil {
		return err
	}
	has, err := fetchBeside(ctx, c, name)
	if err != nil {
		return err
	}
	var mails []string
	for _, j := range export.Journeys {
		if len(j.EmailTemplateNames()) > 0 {
			mails = append(mails, j.Tree.Name)
		}
		if _, there := have.Trees[j.Tree.Name]; there {
			fmt.Fprintf(env.Stderr, "journey %s already exists and was not changed\n", j.Tree.Name)
			continue
		}
		for template := range j.EmailTemplates {
			if has != nil && has.templates[template] {
				fmt.Fprintf(env.Stderr, "email template %s already exists and was not changed\n", template)
				delete(j.EmailTemplates, template)
			}
		}
		if err := storeJourney(ctx, c, name, j, false); err != nil {
			return fmt.Errorf("store journey %q: %w", j.Tree.Name, err)
		}
		fmt.Fprintf(env.Stderr, "added journey %s to realm %s\n", j.Tree.Name, name)
	}
	return mailNeeded(ctx, env, c, mails)
}

// mailNeeded says that these journeys send mails, if the member cannot.
func mailNeeded(ctx context.Context, env command.Env, c *client.Client, journeys []string) error {
	if len(journeys) == 0 {
		return nil
	}
	members, err := c.Members(ctx)
	if client.IsStatus(err, http.StatusForbidden) { // it is the business of the top level
		return nil
	}
	if err != nil {
		return fmt.Errorf("check whether the server can send email: %w", err)
	}
	for _, m := range members {
		if m.Self && m.Mail != nil && !*m.Mail {
			fmt.Fprintf(env.Stderr, "%s: emails cannot be sent, because no SMTP server is configured: set mail.host and mail.from (see docs/guides/email.md)\n", strings.Join(journeys, ", "))
		}
	}
	return nil
}
