package state

import (
	"io"

	"github.com/hashicorp/raft"
)

// openSnapshot returns a snapshot of the current state for another member. The snapshot is read from
// the database while it is sent, so it takes no disk space, however many members join at once. Raft
// must know the size in advance, which takes an additional scan.
func (f *Machine) openSnapshot() (*raft.SnapshotMeta, io.ReadCloser, error) {
	r, err := f.openExport()
	if err != nil {
		return nil, nil, err
	}
	var size byteCounter
	meta, err := r.writeSnapshot(&size)
	if err != nil {
		r.close()
		return nil, nil, err
	}
	src, dst := io.Pipe()
	stream := &snapshotStream{PipeReader: src, done: make(chan struct{})}
	go func() {
		defer close(stream.done)
		defer r.close()
		_, err := r.writeSnapshot(dst)
		dst.CloseWithError(err)
	}()
	snapMeta := Checkpoint{Index: meta.Applied, Term: meta.Term, Config: meta.Config, ConfigIndex: meta.ConfigIndex}.snapshotMeta()
	snapMeta.Size = int64(size)
	return snapMeta, stream, nil
}

// snapshotStream is a snapshot that a goroutine writes while it is read.
type snapshotStream struct {
	*io.PipeReader
	done chan struct{}
}

// Close stops the goroutine and waits for it.
func (s *snapshotStream) Close() error {
	err := s.PipeReader.Close()
	<-s.done
	return err
}

// byteCounter is an io.Writer that only counts.
type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}
