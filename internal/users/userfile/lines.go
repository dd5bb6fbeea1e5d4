package userfile

import "io"

// lineReader is an io.Reader that maps recent file offsets to line numbers. The field remaining limits
// how many bytes it reads before it fails with errEntryTooLong, so callers reset that field for each
// entry.
type lineReader struct {
	src            io.Reader
	remaining      int
	offset         int64
	discardedLines int     // number of newlines already dropped from the newlines slice
	newlines       []int64 // file offsets of the newlines read, in ascending order
	// recent holds the most recently read bytes, starting at the file offset recentOffset.
	recent       []byte
	recentOffset int64
}

// Read reads from the file, and records newline positions for line numbers in errors. It also
// retains the most recently read bytes. It returns errEntryTooLong once the current entry has used
// up its size limit.
func (l *lineReader) Read(p []byte) (int, error) {
	if l.remaining <= 0 {
		return 0, errEntryTooLong
	}
	n, err := l.src.Read(p[:min(len(p), l.remaining)])
	for i, b := range p[:n] {
		if b == '\n' {
			l.newlines = append(l.newlines, l.offset+int64(i))
		}
	}
	l.recent = append(l.recent, p[:n]...)
	if excess := len(l.recent) - MaxEntryBytes; excess > MaxEntryBytes {
		l.recent = append(l.recent[:0], l.recent[excess:]...)
		l.recentOffset += int64(excess)
	}
	l.remaining -= n
	l.offset += int64(n)
	return n, err
}

// bytesBetween returns the input between two file offsets, or nil if the range exceeds
// MaxEntryBytes or is no longer buffered.
func (l *lineReader) bytesBetween(from, to int64) []byte {
	if from < l.recentOffset || to-from > MaxEntryBytes {
		return nil
	}
	return l.recent[from-l.recentOffset : to-l.recentOffset]
}

// discardLinesBefore frees the recorded positions of the newlines before a file offset, and retains
// only their count, for line numbers. The offset must not decrease between calls.
func (l *lineReader) discardLinesBefore(offset int64) {
	for len(l.newlines) > 0 && l.newlines[0] < offset {
		l.newlines = l.newlines[1:]
		l.discardedLines++
	}
}

// lineNumber returns the 1-based line number of a file offset. The offset must not decrease between
// calls.
func (l *lineReader) lineNumber(offset int64) int {
	l.discardLinesBefore(offset)
	return l.discardedLines + 1
}
