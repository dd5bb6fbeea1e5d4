package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// Derived finds the journeys that a realm has without storing them. A name means the stored journey, or else the
// authentication chain, or else the built-in journey that a sign-in method provides. A derived journey cannot be
// called as an inner journey. The zero value knows only chains.
type Derived struct {
	// Provided names the journeys of the enabled sign-in methods, and BuiltIn returns their documents.
	Provided []string
	BuiltIn  realm.DocumentGetter
}

// Derived returns the derived journeys of a realm with the given sign-in methods.
func (c *Catalog) Derived(s realm.SignIn) Derived {
	if c.BuiltIn == nil {
		return Derived{}
	}
	return Derived{Provided: s.ProvidedJourneys(c.CanSendEmail()), BuiltIn: c.BuiltIn}
}

// DerivedJourney is an entry in the list of derived journeys.
type DerivedJourney struct {
	Name    string
	IsChain bool
	// Description is empty unless the journey is a chain.
	Description string
}

// DocumentLister lists the documents of one kind in a realm.
type DocumentLister interface {
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
}

// List returns the derived journeys of a realm that stores the named ones, sorted by name. It omits those of single
// modules.
func (d Derived) List(ctx context.Context, store DocumentLister, r realm.Name, stored []string) (all []DerivedJourney, err error) {
	isTaken := map[string]bool{}
	for _, name := range stored {
		isTaken[name] = true
	}
	add := func(j DerivedJourney) {
		if !isTaken[j.Name] {
			isTaken[j.Name] = true
			all = append(all, j)
		}
	}
	chains, err := store.Documents(ctx, realm.KindAuthChain, r)
	for _, document := range chains {
		c, _ := chain.Decode(document.ID, document.Body) // an invalid chain still takes its name
		add(DerivedJourney{Name: document.ID, IsChain: true, Description: c.Describe()})
	}
	for _, name := range d.Provided {
		add(DerivedJourney{Name: name})
	}
	slices.SortFunc(all, func(a, b DerivedJourney) int { return strings.Compare(a.Name, b.Name) })
	return all, err
}

// Find returns the documents of a journey that the realm does not store, with those of its inner journeys. The error is
// realm.ErrNoDocument if there is no such journey, wraps chain.ErrUnusable, or comes from get.
func (d Derived) Find(get realm.DocumentGetter, r realm.Name, name string) (realm.DocumentGetter, error) {
	j, err := chain.Load(get, r, name)
	if errors.Is(err, realm.ErrNoDocument) && slices.Contains(d.Provided, name) {
		return d.BuiltIn, nil
	}
	if err != nil {
		return nil, err
	}
	return func(kind realm.DocumentKind, r realm.Name, id string) (found realm.Document, err error) {
		found = realm.Document{Kind: kind, Realm: r, ID: id}
		switch config, isNode := j.Nodes[tree.NodeID(id)]; {
		case kind == realm.KindTree && id == j.Tree.Name:
			found.Body, err = j.Tree.Encode()
		case kind == realm.KindNode && isNode:
			found.Body, err = tree.EncodeNode(config, "")
		default:
			err = realm.ErrNoDocument
		}
		return found, err
	}, nil
}

// deriveTree replaces t, a journey that was not found in the store, with the derived one if there is any.
func (c *Catalog) deriveTree(derived Derived, get realm.DocumentGetter, r realm.Name, name string, t *compiledTree) error {
	documents, err := derived.Find(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		d, err := get(kind, r, id)
		t.dependencies = append(t.dependencies, dependency{kind: kind, id: id, rev: d.Rev})
		return d, err
	}, r, name)
	if errors.Is(err, realm.ErrNoDocument) {
		return nil
	}
	t.isDerived = true
	if errors.Is(err, chain.ErrUnusable) {
		c.logger.Error("ignoring an invalid stored authentication chain or module: correct or delete it", "realm", r, "tree", name, "err", err)
		t.err = fmt.Errorf("%w: %q %w", journey.ErrNoTree, name, err)
		return nil
	}
	if err != nil {
		return err
	}
	var read compiledTree // its documents are no dependencies, because they are not in the store
	err = c.readTree(documents, r, name, &read)
	t.set = read.set
	return err
}
