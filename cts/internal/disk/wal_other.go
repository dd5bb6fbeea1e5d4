//go:build !windows

package disk

import (
	"github.com/hashicorp/go-hclog"
	wal "github.com/hashicorp/raft-wal"
)

func openWAL(dir string, log hclog.Logger, segmentSize int) (*wal.WAL, error) {
	return wal.Open(dir, wal.WithLogger(log), wal.WithSegmentSize(segmentSize))
}
