// Package webhooks reads and stores a realm's webhooks through the REST API, for the command line and the console.
package webhooks

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"sojourn/http/client"
)

// Webhook is a webhook in the format of the REST API.
type Webhook struct {
	Name     string            `json:"_id"`
	Revision string            `json:"_rev,omitempty"`
	Method   string            `json:"method,omitempty"`
	URL      string            `json:"url"`
	Headers  map[string]string `json:"headers"`
	Body     string            `json:"body"`
}

// EffectiveMethod returns the HTTP method, or its default.
func (w Webhook) EffectiveMethod() string { return cmp.Or(w.Method, "POST") }

// Host returns the host of the webhook's URL, whose other parts can be secret.
func (w Webhook) Host() string {
	u, err := url.Parse(w.URL)
	if err != nil {
		return ""
	}
	return u.Host
}

// List returns the webhooks of a realm.
func List(ctx context.Context, c *client.Client, realmPath string) ([]Webhook, error) {
	listed, err := c.Webhooks(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list the webhooks of realm %s: %w", realmPath, err)
	}
	all := make([]Webhook, len(listed))
	for i, raw := range listed {
		if err := json.Unmarshal(raw, &all[i]); err != nil {
			return nil, fmt.Errorf("decode a webhook from the server: %w", err)
		}
	}
	return all, nil
}

// ErrNotFound means that a realm has no webhook with a name.
var ErrNotFound = errors.New("there is no webhook")

// Find returns the webhook with a name. If there is none, it returns ErrNotFound and an empty one.
func Find(ctx context.Context, c *client.Client, realmPath, name string) (Webhook, error) {
	all, err := List(ctx, c, realmPath)
	if at := slices.IndexFunc(all, func(w Webhook) bool { return w.Name == name }); at >= 0 {
		return all[at], nil
	}
	return Webhook{Name: name}, cmp.Or(err, fmt.Errorf("%w %q in realm %s; \"sojourn webhooks list\" shows all", ErrNotFound, name, realmPath))
}

// Store replaces the webhook that has w's revision, or creates one if that is empty.
func Store(ctx context.Context, c *client.Client, realmPath string, w Webhook) error {
	body, err := json.Marshal(w)
	if err == nil {
		err = c.PutWebhookIfMatch(ctx, realmPath, w.Name, w.Revision, body)
	}
	if err != nil {
		return fmt.Errorf("store webhook %s in realm %s: %w", w.Name, realmPath, err)
	}
	return nil
}

// Header is one HTTP header of a webhook.
type Header struct{ Name, Value string }

// ParseHeader parses "NAME: VALUE", and reports whether line has that form.
func ParseHeader(line string) (Header, bool) {
	name, value, found := strings.Cut(strings.TrimSpace(line), ":")
	return Header{Name: name, Value: strings.TrimSpace(value)}, found && httpguts.ValidHeaderFieldName(name)
}

// SetHeaders adds headers, each of which replaces any with its name. It returns the sorted names of the earlier
// headers that remain.
func (w Webhook) SetHeaders(headers []Header) (retained []string) {
	for _, header := range headers {
		w.DeleteHeader(header.Name)
	}
	retained = slices.Sorted(maps.Keys(w.Headers))
	for _, header := range headers {
		w.DeleteHeader(header.Name)
		w.Headers[header.Name] = header.Value
	}
	return retained
}

// DeleteHeader deletes a header in any letter case, and reports whether there was one.
func (w Webhook) DeleteHeader(name string) bool {
	count := len(w.Headers)
	maps.DeleteFunc(w.Headers, func(other, _ string) bool { return strings.EqualFold(other, name) })
	return len(w.Headers) < count
}
