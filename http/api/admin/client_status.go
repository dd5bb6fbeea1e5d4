package admin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"sojourn/http/api"
	"sojourn/http/clientstatus"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// ClientStatuses provides the settings and the recent requests of OAuth clients.
type ClientStatuses interface {
	// AllClients returns a new slice with a realm's clients, including disabled ones. It must be
	// cheap for thousands of clients. The clients are shared and must not be modified.
	AllClients(ctx context.Context, r realm.Name) ([]*realm.Client, error)
	// Activity returns the activity of clients, merged over all members.
	Activity(ctx context.Context, keys []clientstatus.Key) (clientstatus.Report, error)
}

// maxClientStatuses limits the size of a page of client statuses.
const maxClientStatuses = 200

// rankedClient is a client with its position in the list, which also serves as the page cursor.
type rankedClient struct {
	*realm.Client

	position string
}

// listClientStatuses responds with a page of the realm's OAuth clients and their activity. The
// parameter search selects clients by a part of their ID, name or URLs, and id selects one client.
func (c Config) listClientStatuses(r *api.Request) error {
	size, after, err := api.ParsePaging(r, maxClientStatuses)
	if err != nil {
		return err
	}
	all, err := c.Clients.AllClients(r.Context(), r.Realm)
	if err != nil {
		return err
	}
	id, search := r.Query.Get("id"), strings.ToLower(r.Query.Get("search"))
	var page clientstatus.Page
	var found []rankedClient
	for _, client := range all {
		if id != "" && client.ID != id || !clientContains(client, search) {
			continue
		}
		page.Total++
		if position := strings.ToLower(clientDisplayName(client)) + "\x00" + client.ID; position > string(after) {
			found = append(found, rankedClient{client, position})
		}
	}
	slices.SortFunc(found, func(a, b rankedClient) int { return strings.Compare(a.position, b.position) })
	if len(found) > size {
		found, page.Next = found[:size], api.PageCookie([]byte(found[size-1].position))
	}
	if page.Clients, page.Coverage, err = c.describeClients(r, found); err != nil {
		return err
	}
	body, err := amjson.Marshal(page)
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}

// clientDisplayName returns the name under which a client is listed. It is limited in length,
// because it becomes part of a page cursor.
func clientDisplayName(c *realm.Client) string {
	return api.Shorten(cmp.Or(c.Name[""], c.Name["en"], c.ID))
}

// clientContains reports whether a client's ID, name or one of its URLs contains the lowercase text.
func clientContains(c *realm.Client, text string) bool {
	contains := func(value string) bool { return strings.Contains(strings.ToLower(value), text) }
	return text == "" || contains(c.ID) || contains(clientDisplayName(c)) || contains(c.HomeURL[""]) || slices.ContainsFunc(c.RedirectURIs, contains)
}

// describeClients returns the status of each client.
func (c Config) describeClients(r *api.Request, clients []rankedClient) ([]clientstatus.Status, clientstatus.Coverage, error) {
	keys := make([]clientstatus.Key, len(clients))
	for i, client := range clients {
		keys[i] = clientstatus.Key{Realm: string(r.Realm), ID: client.ID, StableID: client.StableID}
	}
	report, err := c.Clients.Activity(r.Context(), keys)
	if err != nil {
		return nil, clientstatus.Coverage{}, err
	}
	statuses := make([]clientstatus.Status, len(clients))
	for i, client := range clients {
		s := summarizeClient(client.Client, report.Clients[i])
		if r.Now.Before(client.OldSecretExpiry) {
			s.OldSecretExpiry = client.OldSecretExpiry
		}
		if s.State = s.DeriveState(client.Created, report.Coverage); client.Disabled {
			s.State = clientstatus.Disabled
		}
		statuses[i] = s
	}
	return statuses, report.Coverage, nil
}

// summarizeClient returns a client's settings with its activity, in which it marks the refused URIs
// that have since been registered.
func summarizeClient(c *realm.Client, activity clientstatus.Activity) clientstatus.Status {
	for i, e := range activity.Errors {
		if e.IsLogout() {
			activity.Errors[i].Resolved = slices.Contains(c.PostLogoutRedirectURIs, e.RedirectURI)
		} else {
			activity.Errors[i].Resolved = c.AllowsRedirectURI(e.RedirectURI)
		}
	}
	return clientstatus.Status{
		ID: c.ID, Name: clientDisplayName(c), URL: c.LaunchURL(c.HomeURL[""]), Logo: c.Logo, Public: c.Public, GrantTypes: c.GrantTypes,
		Redirects: c.RedirectURIs, LogoutRedirects: c.PostLogoutRedirectURIs, Groups: c.AllowedGroups, Journey: c.Journey, RequireMFA: c.RequireMFA, Activity: activity,
	}
}
