package logins

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/logbook"
)

// The traffic counts of each hour are stored in a file such as "492300.counts", which is replaced as
// a whole. The file holds the magic value of the history's files, and a list of storedTraffic as
// JSON, which is encrypted if there is a key.
const (
	trafficExtension = ".counts"
	trafficTempFile  = "counts.tmp"
	// trafficSaveInterval is how often the login counts of journeys are written to disk, and so how
	// much a crash can lose.
	trafficSaveInterval = 5 * time.Second
)

// storedTraffic is the traffic of one segment of a journey in one hour.
type storedTraffic struct {
	logbook.Traffic
	logbook.Segment

	Realm   string `json:"realm"`
	Journey string `json:"journey"`
}

// takeUnsaved returns the hours that have changed or were deleted since the last call.
func (c *TrafficCounter) takeUnsaved() []unixHour {
	c.mu.Lock()
	defer c.mu.Unlock()
	hours := slices.Collect(maps.Keys(c.unsaved))
	clear(c.unsaved)
	return hours
}

func (c *TrafficCounter) markUnsaved(hour unixHour) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unsaved[hour] = true
}

// copyHour returns the counts of all journeys in an hour.
func (c *TrafficCounter) copyHour(hour unixHour) (all []storedTraffic) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if counts := c.hours[hour]; counts != nil {
		for key, segments := range counts.journeys {
			for segment, sum := range segments {
				all = append(all, storedTraffic{sum.Traffic(), segment, key.realm, key.name})
			}
		}
	}
	return all
}

// saveTraffic deletes the expired counts, and updates the files of the hours that have changed. An
// hour that cannot be written is tried again by the next call.
func (h *History) saveTraffic() {
	h.writeMu.Lock()
	defer h.writeMu.Unlock()
	if h.config.CheckClock == nil || h.config.CheckClock() == nil {
		h.Traffic.deleteBefore(hourOf(h.config.Now().Add(-h.config.Retention)))
	}
	var errs []error
	for _, hour := range h.Traffic.takeUnsaved() {
		if h.dir.Root == nil {
			continue
		}
		if err := h.dir.writeTraffic(hour, h.Traffic.copyHour(hour)); err != nil {
			h.Traffic.markUnsaved(hour)
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 && !h.trafficWriteFailing {
		h.config.Log.Warn("cannot write journey counts to disk: they are held in memory until this member stops", "err", errs[0])
	}
	h.trafficWriteFailing = len(errs) > 0
}

// writeTraffic replaces the file of an hour, or deletes it if the hour has no counts.
func (d *historyDir) writeTraffic(hour unixHour, all []storedTraffic) error {
	name := fmt.Sprintf("%d%s", hour, trafficExtension)
	if len(all) == 0 {
		return d.remove(name)
	}
	return d.writeCounts(name, all)
}

// writeCounts replaces a file with the JSON of counts.
func (d *historyDir) writeCounts(name string, counts any) error {
	body, err := json.Marshal(counts)
	if err != nil {
		return err
	}
	if d.aead != nil {
		body = d.aead.Seal(nil, nil, body, nil) //nolint:gosec // the AEAD generates its own random nonces
	}
	if err := d.WriteFile(trafficTempFile, slices.Concat(d.magic[:], body), 0o600); err != nil {
		return err
	}
	return d.Rename(trafficTempFile, name)
}

// loadTraffic restores the counts from the files among entries. It deletes the files that are damaged
// or were encrypted with a different key.
func (h *History) loadTraffic(entries []fs.DirEntry) error {
	var errs []error
	for _, entry := range entries {
		digits, isTraffic := strings.CutSuffix(entry.Name(), trafficExtension)
		hour, err := strconv.ParseInt(digits, 10, 64)
		if !isTraffic || err != nil {
			continue
		}
		data, err := h.dir.ReadFile(entry.Name())
		if err != nil {
			errs = append(errs, err)
			continue
		}
		var all []storedTraffic
		if err := h.dir.decodeCounts(data, &all); err != nil {
			errs = append(errs, fmt.Errorf("discarded the journey counts in %s: %w", entry.Name(), err), h.dir.remove(entry.Name()))
			continue
		}
		for _, t := range all {
			h.Traffic.update(unixHour(hour), journeyKey{t.Realm, t.Journey}, t.Segment, func(sum *logbook.TrafficSum) { sum.Add(t.Traffic) })
		}
	}
	// Only the hours that the limit has deleted differ from their files. No login runs yet.
	maps.DeleteFunc(h.Traffic.unsaved, func(hour unixHour, _ bool) bool { return h.Traffic.hours[hour] != nil })
	return errors.Join(errs...)
}

// decodeCounts decrypts and decodes a file that writeCounts has written.
func (d *historyDir) decodeCounts(data []byte, counts any) (err error) {
	body, keyMatches := bytes.CutPrefix(data, d.magic[:])
	if !keyMatches {
		return errors.New("the file is damaged or was encrypted with a different key")
	}
	if d.aead != nil {
		if body, err = d.aead.Open(nil, nil, body, nil); err != nil {
			return err
		}
	}
	return json.Unmarshal(body, counts)
}
