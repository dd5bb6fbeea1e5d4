package membership

import (
	"sojourn/cluster/incarnation"
	"sojourn/cts/record"
	"sojourn/internal/realm"
)

func (c *Cluster) refreshPeers() {
	applied, _ := c.opts.Raft.AppliedConfiguration()
	c.opts.RPC.RefreshPeers(applied, c.RegistryEntry)
}

// RegistryEntry returns a store's entry in the local copy of the process registry. It returns
// false if there is none, or if the database cannot be read, in which case the member serves no
// requests anyway.
func (c *Cluster) RegistryEntry(store string) (incarnation.Entry, bool) {
	value, found, err := c.readKey(record.DocumentKey(realm.KindIncarnation, realm.Root, store))
	if err != nil || !found {
		return incarnation.Entry{}, false
	}
	document, err := record.DecodeDocument(value)
	if err != nil {
		return incarnation.Entry{}, false
	}
	entry, err := incarnation.Decode(document.Body)
	return entry, err == nil
}
