package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/emails"
	"sojourn/http/wire"
)

func newEmailsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "emails", Short: "Manage and test email templates"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newEmailsListCommand(env, member), newEmailsShowCommand(env, member), newEmailsAddCommand(env, member),
		newEmailsSetCommand(env, member), newEmailsImportCommand(env, member), newEmailsResetCommand(env, member), newEmailsRemoveCommand(env, member),
		newEmailsTestCommand(env, member))
}

// addLanguageFlag registers --language, and returns a function that selects a template's language.
func addLanguageFlag(cmd *cobra.Command) func(emails.Template) string {
	tag := cmd.Flags().String("language", "", "language `tag`, such as de (default: the template's default language)")
	return func(t emails.Template) string { return cmp.Or(*tag, t.DefaultLanguage()) }
}

func newEmailsListCommand(env Env, member *command.Member) *cobra.Command {
	type emailRow struct {
		Name      string   `json:"name"`
		Status    string   `json:"status"`
		Languages []string `json:"languages"`
	}
	cmd := &cobra.Command{Use: "list", Short: "List the email templates of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, _, err := emails.List(ctx, c, realmPath)
			if err != nil {
				return err
			}
			rows := make([]emailRow, len(all))
			for i, t := range all {
				rows[i] = emailRow{t.Name, t.Status(), t.Languages()}
			}
			return command.WriteList(env, *asJSON, rows, []string{"EMAIL", "STATUS", "LANGUAGES"}, func(row emailRow) []string {
				return []string{row.Name, row.Status, strings.Join(row.Languages, " ")}
			})
		})
	}
	return cmd
}

func newEmailsShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAME", Short: "Print the subject and body of an email template", Args: command.RequireArgs("NAME")}
	language := addLanguageFlag(cmd)
	asJSON := cmd.Flags().Bool("json", false, "print the whole template as JSON, in all its languages")
	cmd.RunE = runOnFound(member, emails.Find, func(_ context.Context, _ *client.Client, _ string, t emails.Template) error {
		if *asJSON {
			return command.WriteJSON(env.Stdout, t.Template)
		}
		text := t.Text(language(t))
		if text.Body == "" {
			return fmt.Errorf("email template %q has no text in the language %q: add one with \"sojourn emails set\"", t.Name, language(t))
		}
		for line := range strings.Lines("Subject: " + text.Subject + "\n\n" + text.Body) {
			fmt.Fprintln(env.Stdout, command.Printable(strings.TrimSuffix(line, "\n")))
		}
		return nil
	})
	return cmd
}

func newEmailsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Change an email template in one language", Args: command.RequireArgs("NAME"),
		Long: "Change an email template in one language, or add a language. Only the parts that you pass\nas flags are changed.",
	}
	language := addLanguageFlag(cmd)
	subject := cmd.Flags().String("subject", "", "subject `text`")
	body := cmd.Flags().String("body", "", "body `text`, with placeholders such as {{object.userName}}")
	button := cmd.Flags().String("button", "", "`label` of the link's button in a branded email")
	cmd.MarkFlagsOneRequired("subject", "body", "button")
	cmd.RunE = runOnFound(member, emails.Find, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) error {
		text, fs := t.Text(language(t)), cmd.Flags()
		text = emails.Text{
			Subject: *cmp.Or(ifChanged(fs, "subject", subject), &text.Subject),
			Body:    *cmp.Or(ifChanged(fs, "body", body), &text.Body),
			Button:  *cmp.Or(ifChanged(fs, "button", button), &text.Button),
		}
		if err := emails.Save(ctx, c, realmPath, t, language(t), text); err != nil {
			return err
		}
		fmt.Fprintf(env.Stderr, "changed email template %s\n", command.Printable(t.Name))
		return nil
	})
	return cmd
}

func newEmailsResetCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "reset NAME", Short: "Restore the built-in text of an email in all languages", Args: command.RequireArgs("NAME"),
		RunE: runOnFound(member, emails.Find, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) error {
			if err := emails.Reset(ctx, c, realmPath, t); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "email template %s has the built-in text\n", command.Printable(t.Name))
			return nil
		}),
	}
}

func newEmailsTestCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test NAME", Short: "Send yourself a test email", Args: command.RequireArgs("NAME"),
		Long: "Send an email template with sample values to the address of your account, and wait until\nthe SMTP server has accepted it. With the cluster secret, pass the recipient as --to.",
	}
	language := addLanguageFlag(cmd)
	to := cmd.Flags().String("to", "", "recipient's email `address`; only with the cluster secret")
	cmd.RunE = runOnFound(member, emails.Find, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) error {
		sent, err := c.SendTestEmail(ctx, realmPath, wire.EmailDraft{Template: t.Template, Language: language(t), To: *to})
		if err != nil {
			return fmt.Errorf("send a test email: %w", err)
		}
		outcome := "the SMTP server accepted"
		if sent.Delivery == wire.DeliveryTerminal {
			outcome = "the development server printed"
		}
		fmt.Fprintf(env.Stderr, "%s the test email to %s\n", outcome, command.Printable(sent.To))
		return nil
	})
	return cmd
}
