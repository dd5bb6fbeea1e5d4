package membership

import (
	"sojourn/cluster/runs"
	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// AllSpeak reports whether every member speaks a protocol. It checks again before it returns false, so
// the result is true as soon as the last member is upgraded.
func (c *Cluster) AllSpeak(protocol int) bool {
	if c.o.Calls.AllSpeak(protocol) {
		return true
	}
	c.refreshProtocols()
	return c.o.Calls.AllSpeak(protocol)
}

func (c *Cluster) refreshProtocols() {
	applied, _ := c.o.Raft.Configuration()
	c.o.Calls.Look(applied, c.readRuns)
}

// readRuns returns a store's entry in the registry of runs, as far as this member has applied the log.
// It returns false if there is none, or if the state cannot be read: no request is served then.
func (c *Cluster) readRuns(store string) (runs.Folder, bool) {
	value, found, err := c.read(record.DocumentKey(realm.KindIncarnation, realm.Root, store))
	if err != nil || !found {
		return runs.Folder{}, false
	}
	document, err := record.DecodeDocument(value)
	if err != nil {
		return runs.Folder{}, false
	}
	entry, err := runs.Decode(document.Body)
	return entry, err == nil
}
