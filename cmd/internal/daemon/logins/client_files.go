package logins

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"sojourn/http/clientstatus"
)

// The successful requests of OAuth clients are stored in one file, which is replaced as a whole and has the form of
// the files with journey counts. It can be large, so a crash may lose clientsSaveInterval.
const (
	clientsFile         = "clients" + trafficExtension
	clientsSaveInterval = time.Minute
)

// saveClients writes the file if there have been requests since the last call that succeeded.
func (h *History) saveClients() {
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	if h.dir.Root == nil || h.config.Clients == nil {
		return
	}
	err := h.config.Clients.Save(func(s clientstatus.Snapshot) error { return h.dir.writeCounts(clientsFile, s) })
	if err != nil {
		h.config.Log.Warn("cannot write the counts of applications to disk: they are held in memory until this member stops", "err", err)
	}
}

// loadClients restores the counts from the file, if there is one.
func (h *History) loadClients() error {
	if h.config.Clients == nil {
		return nil
	}
	data, err := h.dir.ReadFile(clientsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var saved clientstatus.Snapshot
	if err == nil {
		err = h.dir.decodeCounts(data, &saved)
	}
	if err != nil {
		return fmt.Errorf("discarded the counts of applications: %w", err)
	}
	h.config.Clients.Restore(saved)
	return nil
}
