package journeys

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Surroundings is the part of a realm's Content that concerns one journey. Its cost does not depend on the realm's
// other journeys. Fetching it needs release 0.5.0.
type Surroundings struct {
	Content

	// Revisions holds the revision of each journey in Set.
	Revisions map[string]string

	client *client.Client
}

func newSurroundings(c *client.Client, name realm.Name) *Surroundings {
	return &Surroundings{
		Content:   Content{Set: (&tree.Set{Realm: name}).WithExport(tree.Export{}), Resources: Resources{Scripts: map[string]tree.Script{}}},
		Revisions: map[string]string{},
		client:    c,
	}
}

// FetchJourneys fetches the named journeys with their nodes, which include secrets, and their scripts.
func (x Index) FetchJourneys(ctx context.Context, c *client.Client, names ...string) (*Surroundings, error) {
	s := newSurroundings(c, x.Realm)
	return s, s.addJourneys(ctx, names)
}

// FetchDependencies fetches what j needs to run. j may be a draft.
func (x Index) FetchDependencies(ctx context.Context, c *client.Client, j tree.Journey) (*Surroundings, error) {
	s, err := x.FetchJourneys(ctx, c, x.WithInner(ListInnerJourneys(j)...)...)
	if err != nil {
		return nil, err
	}
	return s, s.addResources(ctx, x, j)
}

// FetchAffected fetches what j needs to run, and the journeys that publishing it may change with what they need.
func (x Index) FetchAffected(ctx context.Context, c *client.Client, j tree.Journey) (*Surroundings, error) {
	s, err := x.FetchJourneys(ctx, c, x.WithInner(append(ListInnerJourneys(j), j.Tree.Name)...)...)
	if err != nil {
		return nil, err
	}
	changedScripts := slices.DeleteFunc(slices.Collect(maps.Keys(j.Scripts)), func(id string) bool { return s.hasScript(id, j.Scripts[id]) })
	if err := s.addJourneys(ctx, x.WithInner(x.listAffected(j, changedScripts)...)); err != nil {
		return nil, err
	}
	return s, s.addResources(ctx, x, j)
}

// addJourneys adds the named journeys, unless they have been deleted.
func (s *Surroundings) addJourneys(ctx context.Context, names []string) error {
	for _, name := range names {
		if s.Set.Trees[name] != nil {
			continue
		}
		raw, revision, err := s.client.ExportJourneyWithSecrets(ctx, string(s.Set.Realm), name)
		if client.IsStatus(err, http.StatusNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		j, err := tree.DecodeJourney(raw)
		if err != nil {
			return fmt.Errorf("decode the journey %q: %w", name, err)
		}
		s.Set.Trees[name] = j.Tree
		s.Revisions[name] = revision
		maps.Copy(s.Set.Nodes, j.Nodes)
		maps.Copy(s.Scripts, j.Scripts)
	}
	return nil
}

// addResources adds the realm's email templates and identity providers, the stored scripts that j has or uses, and the
// libraries if a script may load one.
func (s *Surroundings) addResources(ctx context.Context, x Index, j tree.Journey) (err error) {
	realmPath := string(s.Set.Realm)
	if s.Templates, err = fetchTemplates(ctx, s.client, realmPath); err != nil {
		return err
	}
	if s.Providers, err = fetchProviders(ctx, s.client, realmPath); err != nil {
		return err
	}
	for _, id := range slices.AppendSeq(j.ScriptIDs(), maps.Keys(j.Scripts)) {
		if err := s.addScript(ctx, id); err != nil {
			return err
		}
	}
	all := s.withJourney(j)
	scripts := slices.Collect(maps.Values(tree.Journey{Nodes: all.Set.Nodes, Scripts: all.Scripts}.AllScripts()))
	scripts = slices.AppendSeq(scripts, maps.Values(s.Scripts))
	if !slices.ContainsFunc(scripts, func(used tree.Script) bool { return script.MayRequireLibraries(used.Text) }) {
		return nil
	}
	for _, listed := range x.Scripts {
		if listed.Library && err == nil {
			err = s.addScript(ctx, listed.ID)
		}
	}
	return err
}

// addScript adds a stored script, if it exists.
func (s *Surroundings) addScript(ctx context.Context, id string) error {
	if _, isKnown := s.Scripts[id]; isKnown {
		return nil
	}
	stored, err := FetchScript(ctx, s.client, string(s.Set.Realm), id)
	if stored != nil {
		s.Scripts[id] = *stored
	}
	return err
}

// FetchScript fetches a stored script, or returns nil if there is none with that ID.
func FetchScript(ctx context.Context, c *client.Client, realmPath, id string) (*tree.Script, error) {
	raw, err := c.Script(ctx, realmPath, id)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // a missing script is not an error
	}
	if err != nil {
		return nil, err
	}
	s, err := tree.DecodeScript(raw)
	if err != nil {
		return nil, fmt.Errorf("decode a script from the server: %w", err)
	}
	return &s, nil
}
