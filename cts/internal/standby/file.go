package standby

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

const siteFileVersion = 1

// siteFile is the JSON content of the file state.SiteFile, which exists only after a promotion.
type siteFile struct {
	Version   int
	Promotion record.Promotion `json:",omitzero"`
	// FencedBy is set if a promotion of the standby site left this member behind, so that it must
	// never serve again. It names the promoted member from which this member learned of the
	// promotion.
	FencedBy string `json:",omitempty"`
}

// readSiteFile reads the file that records how a promotion of the standby site affected this
// member. It returns the zero value if the file does not exist, and a *disk.DamagedError if it is
// unreadable or corrupt.
func readSiteFile(path string) (file siteFile, err error) {
	data, err := os.ReadFile(path) //nolint:gosec // the path is inside our own data directory
	if errors.Is(err, fs.ErrNotExist) {
		return siteFile{}, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &file)
	}
	if err == nil {
		err = record.CheckVersion("the record of the promotion", file.Version, siteFileVersion)
	}
	if err == nil && file.Promotion.Epoch == 0 && file.FencedBy == "" {
		err = errors.New("records no promotion")
	}
	return file, disk.WrapDamaged(path, err)
}

// save durably replaces the file that records whether this member joined a promoted standby site or
// was permanently excluded from it.
func (s *Site) save(file siteFile) error {
	file.Version = siteFileVersion
	data, err := json.Marshal(file)
	if err == nil {
		err = state.WriteFileAtomic(s.opts.Files.Path(state.SiteFile), data)
	}
	if err != nil {
		return fmt.Errorf("record the promotion: %w", err)
	}
	return nil
}

// ErrFenced means that a promotion has left this member behind, so it must never serve again.
var ErrFenced = errors.New("this member is fenced and refuses to serve")

// fencedError returns the error with which a fenced member stops and refuses to start.
func fencedError(promotedMember string) error {
	return fmt.Errorf("%w: the standby site with member %s was promoted, and this member's data is not part of its history. "+
		`To save that data, run "sojourn backup FILE --data DIR". To rejoin, start this member with an empty data directory, and with cluster.standby unless it belongs to the promoted site`, ErrFenced, promotedMember)
}
