//go:build !linux

package disk

import "os"

// preallocate reserves size bytes of disk space for the empty file f by writing zeros to it.
func preallocate(f *os.File, size uint64) error {
	zeros := make([]byte, 1<<20)
	for ; size > 0; size -= uint64(len(zeros)) {
		zeros = zeros[:min(size, uint64(len(zeros)))]
		if _, err := f.Write(zeros); err != nil {
			return err
		}
	}
	return nil
}
