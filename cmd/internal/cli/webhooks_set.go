package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/webhooks"
	"sojourn/internal/realm"
)

func newWebhooksSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Create or change a webhook", Args: command.RequireArgs("NAME"),
		Long: `Create a webhook, which needs --url, or change the parts that you pass as flags.

The URL, the headers and the body can contain placeholders such as ${text}, so put them in
single quotes. Pass headers with credentials in a file, which keeps them out of the process
list and your shell's history.`,
	}
	readChange := addWebhookFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := realm.CheckWebhookName(args[0]); err != nil {
			return command.UsageErrorf("%q is not a webhook name: use up to 128 bytes, without \"|\" or \"/\"", args[0])
		}
		change, err := readChange()
		if err != nil {
			return err
		}
		if reflect.ValueOf(change).IsZero() {
			return command.UsageErrorf(`nothing to change: pass a flag such as --url; "sojourn webhooks set --help" lists all`)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			return client.RetryOnConflict(ctx, func() error { return change.store(ctx, env, c, realmPath, args[0]) })
		})
	}
	return cmd
}

// webhookChange holds the flags of "webhooks set". A nil field leaves its part unchanged.
type webhookChange struct {
	url, method, body *string
	headers           []webhooks.Header
	removeHeaders     []string
}

// addWebhookFlags registers the flags of "webhooks set". The function that it returns reads them and their files.
func addWebhookFlags(env Env, cmd *cobra.Command) func() (webhookChange, error) {
	fs := cmd.Flags()
	var change webhookChange
	address := fs.String("url", "", "`URL` to call")
	method := fs.String("method", "", "HTTP `method`: GET, POST or PUT (default for a new webhook: POST)")
	body := fs.String("body", "", "`text` of the request body")
	bodyFile := fs.String("body-file", "", "`file` with the request body; - for standard input")
	headers := fs.StringArray("header", nil, "request `header`, as 'NAME: VALUE'; repeatable")
	headerFile := fs.String("header-file", "", "`file` with one header on each line, as NAME: VALUE; - for standard input")
	fs.StringArrayVar(&change.removeHeaders, "remove-header", nil, "remove the header with this `name`; repeatable")
	return func() (_ webhookChange, err error) {
		switch {
		case fs.Changed("body") && fs.Changed("body-file"):
			return change, command.UsageErrorf("pass either --body or --body-file")
		case *bodyFile == "-" && *headerFile == "-":
			return change, command.UsageErrorf("only one of --body-file and --header-file can read standard input")
		}
		change.url = ifChanged(fs, "url", address)
		change.method = ifChanged(fs, "method", new(strings.ToUpper(*method)))
		change.body = ifChanged(fs, "body", body)
		if fs.Changed("body-file") {
			text, err := readNonEmptyText(env, *bodyFile)
			if err != nil {
				return change, err
			}
			change.body = new(strings.TrimSuffix(text, "\n")) // it would become part of a form's last value
		}
		if fs.Changed("header-file") {
			if change.headers, err = readWebhookHeaders(env, *headerFile); err != nil {
				return change, err
			}
		}
		for _, line := range *headers {
			header, ok := webhooks.ParseHeader(line)
			if !ok {
				return change, command.UsageErrorf("--header: pass a header as 'NAME: VALUE'")
			}
			change.headers = append(change.headers, header)
		}
		return change, nil
	}
}

// readWebhookHeaders reads a file with one header on each line. Its errors do not quote the lines, which are secret.
func readWebhookHeaders(env Env, file string) (headers []webhooks.Header, _ error) {
	text, err := readNonEmptyText(env, file)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(text, "\n") {
		if header, ok := webhooks.ParseHeader(line); ok {
			headers = append(headers, header)
		} else if strings.TrimSpace(line) != "" {
			return nil, fmt.Errorf(`%s: line %d is not a header such as "Authorization: Bearer TOKEN"`, command.InputName(file), i+1)
		}
	}
	return headers, nil
}

// store applies the change to the named webhook, or creates it.
func (change webhookChange) store(ctx context.Context, env Env, c *client.Client, realmPath, name string) error {
	stored, err := webhooks.Find(ctx, c, realmPath, name)
	switch isNew := errors.Is(err, webhooks.ErrNotFound); {
	case isNew && change.url == nil:
		return fmt.Errorf("realm %s has no webhook %q: to create it, pass --url", realmPath, name)
	case !isNew && err != nil:
		return err
	}
	w := webhooks.Webhook{
		Revision: stored.Revision,
		Name:     name,
		Method:   *cmp.Or(change.method, &stored.Method),
		URL:      *cmp.Or(change.url, &stored.URL),
		Headers:  map[string]string{},
		Body:     *cmp.Or(change.body, &stored.Body),
	}
	maps.Copy(w.Headers, stored.Headers)
	for _, header := range change.removeHeaders {
		if !w.DeleteHeader(header) {
			return fmt.Errorf("webhook %s has no header %q; \"sojourn webhooks show\" lists its headers", name, header)
		}
	}
	retained := w.SetHeaders(change.headers)
	if err := webhooks.Store(ctx, c, realmPath, w); err != nil {
		return err
	}
	reportStored(env, "webhook", name, realmPath, stored.Revision)
	if w.Host() != stored.Host() && len(retained) > 0 {
		fmt.Fprintf(env.Stderr, "warning: the new host also gets these stored headers: %s; to stop that, pass --remove-header\n", command.Printable(strings.Join(retained, ", ")))
	}
	return nil
}
