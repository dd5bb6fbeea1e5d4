package membership

import (
	"sojourn/cluster/incarnation"
	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// AllSupport reports whether every member supports the given protocol version. It refreshes the
// cached versions before it returns false, so the result is true as soon as the last member is
// upgraded.
func (c *Cluster) AllSupport(protocol int) bool {
	if c.opts.RPC.AllSupport(protocol) {
		return true
	}
	c.refreshProtocols()
	return c.opts.RPC.AllSupport(protocol)
}

func (c *Cluster) refreshProtocols() {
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
