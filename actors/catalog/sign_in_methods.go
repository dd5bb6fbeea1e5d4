package catalog

import (
	"context"
	"fmt"
	"slices"

	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// A realm's sign-in methods (realm.SignIn) add and remove built-in journeys without changing a stored document. A
// provided journey is read, with its inner journeys, from the binary instead of the store.

// switchEffect is what a realm's sign-in methods mean for the journey of one name.
type switchEffect struct{ provides, blocks bool }

func (c *Catalog) providedJourneys(s realm.SignIn) []string {
	if c.BuiltIn == nil {
		return nil
	}
	return s.ProvidedJourneys(c.CanSendEmail())
}

func (c *Catalog) findSwitchEffect(ctx context.Context, r realm.Name, name string) (switchEffect, error) {
	_, settings, err := c.loadRealm(ctx, r)
	if err != nil {
		return switchEffect{}, err
	}
	return switchEffect{provides: slices.Contains(c.providedJourneys(settings.SignIn), name), blocks: settings.SignIn.Blocks(name)}, nil
}

// applySwitches replaces the named journey, which has just been read from the store, if the realm lacks it and a
// switch provides it. It marks the journey as unusable if it is built in and a switch blocks it.
func (c *Catalog) applySwitches(r realm.Name, name string, t *compiledTree) error {
	if stored := t.set.Trees[name]; t.switches.blocks && stored != nil && stored.BuiltIn() {
		t.err = fmt.Errorf("%w: journey %q belongs to a disabled sign-in method", journey.ErrNoTree, name)
	}
	if !t.isProvided() {
		return nil
	}
	var provided compiledTree // its documents are no dependencies, because they never change
	err := c.readTree(c.BuiltIn, r, name, &provided)
	t.set = provided.set
	return err
}

func (t *compiledTree) isProvided() bool { return t.switches.provides && t.dependencies[0].rev == "" }

// listLinks returns the links to a realm's stored journeys, and to those that its switches provide.
func (c *Catalog) listLinks(r realm.Name, switches realm.SignIn, stored []realm.Document) (links realm.TreeLinks, err error) {
	for _, d := range stored {
		if !switches.Blocks(d.ID) || !isBuiltIn(d) {
			links.Add(d.ID, d.Body)
		}
		if switches.IsDisabled(realm.MethodPassword) && isBuiltIn(d) {
			links.WithoutPassword = append(links.WithoutPassword, d.ID)
		}
	}
	for _, name := range c.providedJourneys(switches) {
		if slices.ContainsFunc(stored, func(d realm.Document) bool { return d.ID == name }) {
			continue
		}
		d, err := c.BuiltIn(realm.KindTree, r, name)
		if err != nil {
			return links, err
		}
		links.Add(name, d.Body)
		if switches.IsDisabled(realm.MethodPassword) {
			links.WithoutPassword = append(links.WithoutPassword, name)
		}
	}
	return links, nil
}

func isBuiltIn(d realm.Document) bool {
	t, err := tree.DecodeTree(d.ID, d.Body)
	return err == nil && t.BuiltIn()
}
