package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/emails"
	"sojourn/http/manage/journeys"
	"sojourn/internal/mail"
	"sojourn/internal/textfile"
)

// findOrStartEmail is like emails.Find, but returns an empty template without a revision if there is none.
func findOrStartEmail(ctx context.Context, c *client.Client, realmPath, name string) (emails.Template, error) {
	t, err := emails.Find(ctx, c, realmPath, name)
	if _, isNew := errors.AsType[*emails.NotFoundError](err); isNew {
		t.Name = name
		return t, mail.CheckTemplateName(name)
	}
	return t, err
}

func newEmailsAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add NAME --subject TEXT --body TEXT", Short: "Create a custom email template in plain text", Args: command.RequireArgs("NAME"),
		Long: "Create an email template in plain text, for journeys to send. For HTML, a sender address or\nthe branded layout, use \"sojourn emails import\".",
	}
	var text emails.Text
	language := cmd.Flags().String("language", "en", "language `tag`, such as de")
	cmd.Flags().StringVar(&text.Subject, "subject", "", "subject `text`")
	cmd.Flags().StringVar(&text.Body, "body", "", "body `text`, with placeholders such as {{object.userName}}")
	add := runOnFound(member, findOrStartEmail, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) (err error) {
		if t.Template != nil {
			return fmt.Errorf("realm %s already has the email template %q: change it with \"sojourn emails set\"", realmPath, t.Name)
		}
		if t.Template, err = json.Marshal(map[string]string{"mimeType": "text/plain", "defaultLocale": *language}); err != nil {
			return err
		}
		if err := emails.Save(ctx, c, realmPath, t, *language, text); err != nil {
			return err
		}
		reportStored(env, "email template", t.Name, realmPath, "")
		return nil
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if text.Subject == "" || text.Body == "" {
			return command.UsageErrorf("pass --subject and --body")
		}
		return add(cmd, args)
	}
	return cmd
}

func newEmailsImportCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "import NAME FILE", Short: "Create or replace an email template from a file", Args: command.RequireArgs("NAME", "FILE"),
		Long: `Store FILE ("-" for standard input) as the email template NAME, in all its languages. FILE has
one template in YAML or JSON, as in a journey file or as "sojourn emails show --json" prints it.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := readNonEmptyText(env, args[1])
			if err != nil {
				return err
			}
			document, err := convertToJSON([]byte(text))
			if err != nil {
				return fmt.Errorf("%s: %w", command.InputName(args[1]), err)
			}
			return runOnFound(member, findOrStartEmail, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) error {
				if err := emails.Replace(ctx, c, realmPath, t, document); err != nil {
					return err
				}
				fmt.Fprintf(env.Stderr, "stored email template %s in realm %s\n", command.Printable(t.Name), realmPath)
				return nil
			})(cmd, args)
		},
	}
}

// convertToJSON returns a YAML or JSON document as JSON.
func convertToJSON(data []byte) ([]byte, error) {
	if json.Valid(data) { // YAML lacks some of JSON's escape sequences
		return data, nil
	}
	root, err := textfile.ParseYAML(data)
	if err != nil {
		return nil, err
	}
	if root == nil {
		return nil, errors.New("it has only comments")
	}
	value, err := textfile.ToJSONValue(root)
	if err != nil {
		return nil, err
	}
	return json.Marshal(value)
}

func newEmailsRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Remove a custom email template", Args: command.RequireArgs("NAME"),
		RunE: runOnFound(member, emails.Find, func(ctx context.Context, c *client.Client, realmPath string, t emails.Template) error {
			if t.BuiltIn != nil {
				return fmt.Errorf("email template %q is built in, and cannot be removed: to restore its text, run \"sojourn emails reset\"", t.Name)
			}
			set, err := journeys.FetchSet(ctx, c, realmPath)
			if err != nil {
				return err
			}
			if err := c.DeleteEmailTemplateIfMatch(ctx, realmPath, t.Name, t.Revision); err != nil {
				return fmt.Errorf("remove email template %s from realm %s: %w", t.Name, realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "removed email template %s\n", command.Printable(t.Name))
			for _, name := range slices.Sorted(maps.Keys(set.Trees)) {
				if j, _ := set.Journey(name); slices.Contains(j.EmailTemplateNames(), t.Name) {
					fmt.Fprintf(env.Stderr, "warning: journey %q sends this email, and fails without it: change the journey, or add the template again\n", name)
				}
			}
			return nil
		}),
	}
}
