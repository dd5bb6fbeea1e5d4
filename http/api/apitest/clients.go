package apitest

import (
	"context"

	"sojourn/http/clientstatus"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Clients implements admin.ClientStatuses for the clients in a fixture's documents.
type Clients struct {
	*clientstatus.Recorder

	// MissingMembers is reported with all activity.
	MissingMembers []string

	fixture *Fixture
}

// AllClients decodes the realm's clients.
func (c *Clients) AllClients(ctx context.Context, r realm.Name) ([]*realm.Client, error) {
	docs, err := c.fixture.Docs.Documents(ctx, realm.KindClient, r)
	all := make([]*realm.Client, len(docs))
	for i, d := range docs {
		all[i], _ = settings.DecodeStoredClient(d.ID, d.Body) // invalid attributes keep their defaults, as in the server
	}
	return all, err
}

// Activity returns what the test has recorded.
func (c *Clients) Activity(_ context.Context, keys []clientstatus.Key) (clientstatus.Report, error) {
	report := c.Report(keys, c.fixture.Now)
	report.MissingMembers = c.MissingMembers
	return report, nil
}
