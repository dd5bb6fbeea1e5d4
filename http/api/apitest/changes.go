package apitest

import (
	"cmp"
	"context"
	"slices"

	"sojourn/http/changelog"
)

// Changes is a change history that a test fills. If Fail is set, queries return that error.
type Changes struct {
	Fail error

	stored []storedChange // sorted by ID
}

type storedChange struct {
	id   string
	body []byte
}

// Add adds a change to the history and returns its ID. It must not be called while requests are running.
func (m *Changes) Add(c changelog.Change) string {
	c.ID = changelog.NewID(c.Time, uint32(len(m.stored))) //nolint:gosec // tests add few changes
	i, _ := slices.BinarySearchFunc(m.stored, c.ID, func(s storedChange, id string) int { return cmp.Compare(s.id, id) })
	m.stored = slices.Insert(m.stored, i, storedChange{c.ID, c.Encode()})
	return c.ID
}

// Changes implements admin.Changes.
func (m *Changes) Changes(_ context.Context, q changelog.Query) (changelog.Page, error) {
	search := changelog.NewSearch(q)
	for _, s := range m.stored {
		if s.id >= search.FirstID && !search.Visit(s.id, s.body) {
			break
		}
	}
	return search.Page, m.Fail
}
