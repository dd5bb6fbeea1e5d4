package catalog

import (
	"fmt"
	"slices"

	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// A realm's sign-in methods (realm.SignIn) add and remove built-in journeys without changing a stored document.

// switchEffect is what a realm's sign-in methods mean for the journey of one name.
type switchEffect struct{ provides, blocks bool }

func findSwitchEffect(derived Derived, s realm.SignIn, name string) switchEffect {
	return switchEffect{provides: slices.Contains(derived.Provided, name), blocks: s.Blocks(name)}
}

// blockIfDisabled marks the named journey as unusable if it is built in and a switch blocks it.
func (t *compiledTree) blockIfDisabled(name string) {
	if stored := t.set.Trees[name]; t.switches.blocks && stored != nil && stored.BuiltIn() {
		t.err = fmt.Errorf("%w: journey %q belongs to a disabled sign-in method", journey.ErrNoTree, name)
	}
}

// listLinks returns the links to a realm's stored journeys, and to those that its switches provide.
func (c *Catalog) listLinks(r realm.Name, switches realm.SignIn, stored []realm.Document, derived []DerivedJourney) (links realm.TreeLinks, err error) {
	for _, d := range stored {
		if !switches.Blocks(d.ID) || !isBuiltIn(d) {
			links.Add(d.ID, d.Body)
		}
		if switches.IsDisabled(realm.MethodPassword) && isBuiltIn(d) {
			links.WithoutPassword = append(links.WithoutPassword, d.ID)
		}
	}
	for _, j := range derived {
		if j.IsChain {
			continue
		}
		d, err := c.BuiltIn(realm.KindTree, r, j.Name)
		if err != nil {
			return links, err
		}
		links.Add(j.Name, d.Body)
		if switches.IsDisabled(realm.MethodPassword) {
			links.WithoutPassword = append(links.WithoutPassword, j.Name)
		}
	}
	return links, nil
}

func isBuiltIn(d realm.Document) bool {
	t, err := tree.DecodeTree(d.ID, d.Body)
	return err == nil && t.BuiltIn()
}
