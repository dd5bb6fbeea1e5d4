package realmdir

import (
	"errors"
	"fmt"
	"os"

	"sojourn/actors/chain"
	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// ReadChains returns the journeys of the authentication chains that a realms directory defines for one realm. It
// returns none if dir is another kind of directory.
func ReadChains(dir string, name realm.Name) (journeys []tree.Journey, err error) {
	directory, err := Read(dir, ReadOptions{Environment: config.NewEnvironment(realm.DefaultDeployment()), Getenv: os.Getenv, Root: name})
	if err != nil {
		return nil, nil //nolint:nilerr // reading its journeys reports the reason
	}
	all := directory.Desired(name).Documents
	get := func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		for _, d := range all {
			if config.AddressOf(d) == (config.Address{Kind: kind, Realm: r, ID: id}) {
				return d, nil
			}
		}
		return realm.Document{}, realm.ErrNoDocument
	}
	for _, d := range all {
		if d.Kind != realm.KindAuthChain || d.Realm != name {
			continue
		}
		if _, treeErr := get(realm.KindTree, name, d.ID); treeErr == nil {
			continue
		}
		if j, loadErr := chain.Load(get, name, d.ID); loadErr != nil {
			err = errors.Join(err, fmt.Errorf("chain %q %w", d.ID, loadErr))
		} else {
			journeys = append(journeys, j)
		}
	}
	return journeys, err
}
