package userfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"sojourn/internal/users/identity"
)

// MaxEntryBytes is the maximum size of one user in an import file.
const MaxEntryBytes = 256 << 10

// User is a user read from an import file.
type User struct {
	identity.Identity
	// NotImported describes the data in the entry that Sojourn cannot import, such as a second
	// factor, a required action at the next login, or a nested object.
	NotImported []string
	// DirectoryID is the entryUUID of a user who is imported from an LDIF file. Use it as the
	// account's ID only when creating the user. An existing user may have a different ID, because
	// imports by release 0.3.0 ignored the entryUUID.
	DirectoryID string
}

// Error describes an invalid entry in an import file. Entry and Line count from one. Line is where
// the entry ends or, if the file is truncated or malformed, where the unreadable part begins.
type Error struct {
	Entry, Line int
	// Fatal is true if reading stopped at this error, so the rest of the file was not read.
	Fatal bool
	Err   error
}

func (e *Error) Error() string {
	msg := fmt.Sprintf("entry %d, line %d: %v", e.Entry, e.Line, e.Err)
	if e.Fatal {
		msg += "; the rest of the file was not read"
	}
	return msg
}

func (e *Error) Unwrap() error { return e.Err }

// ErrNotUser marks a directory entry that is not a user, such as a group or the base entry. It does
// not mean that the file is invalid.
var ErrNotUser = errors.New("not a user entry")

// Errors that usually make the rest of an import file unreadable.
var (
	errEntryTooLong  = fmt.Errorf("entry is longer than %d bytes", MaxEntryBytes)
	errUnknownFormat = errors.New(`unknown file format: expected JSON, LDIF, or CSV with a "userName" column`)
)

// Read returns the users in a JSON, LDIF or CSV file, and detects the format from the start of the
// file. The caller must set each user's realm. Accounts that have expired at now are returned as
// inactive.
//
// JSON input is one object per line, a list of objects, or an API response or export with such a
// list: {"result":[...]}, {"users":[...]}, {"Resources":[...]}. An entry whose only username field
// is "name" is in Sojourn's own format, which Write produces. Every other entry is decoded by the
// field names that other systems use.
//
// Validation is strict: names must pass identity.CheckName after identity.StripInvisible, hashes
// must pass password.Check, a status must be recognized, and no field may appear twice. An invalid
// entry yields an *Error, and reading continues with the next entry. A read error, or input that
// cannot be split into entries, yields an *Error and ends the sequence. Memory use is proportional
// to MaxEntryBytes, not to the file size.
func Read(r io.Reader, now time.Time) iter.Seq2[User, error] {
	return func(yield func(User, error) bool) {
		buffered := bufio.NewReaderSize(r, sniffBytes)
		if bom, err := buffered.Peek(3); err == nil && string(bom) == "\xef\xbb\xbf" {
			_, _ = buffered.Discard(len(bom)) // cannot fail: Peek has just buffered the byte order mark
		}
		f := &fileReader{buffered: buffered, source: &lineReader{src: buffered, remaining: MaxEntryBytes}, now: now, entryNumber: 1, yield: yield}
		offset, err := f.readAll()
		if err != nil {
			yield(User{}, f.entryError(offset, true, err))
		}
	}
}

// sniffBytes is how much of a file is examined to detect its format.
const sniffBytes = 16 << 10

// fileReader holds the state of reading one import file.
type fileReader struct {
	buffered    *bufio.Reader
	source      *lineReader // wraps the buffered reader, to track line numbers and limit entry size
	now         time.Time
	entryNumber int
	yield       func(User, error) bool
}

// readAll detects the file's format and yields all its entries. On failure, it also returns the
// file offset of the error.
func (r *fileReader) readAll() (offset int64, err error) {
	first, err := r.skipWhitespace()
	switch {
	case errors.Is(err, io.EOF):
		return 0, nil
	case err != nil:
		return r.source.offset, err
	case first == '{' || first == '[':
		return r.readJSON()
	}
	r.convertCRLineEndings()
	if r.isLDIF() {
		return r.readLDIF()
	}
	return r.readCSV()
}

// convertCRLineEndings makes the reader convert carriage returns to newlines if the file uses only
// carriage returns, as old spreadsheets do.
func (r *fileReader) convertCRLineEndings() {
	prefix, _ := r.buffered.Peek(sniffBytes) // the error only means that the file is shorter than sniffBytes
	if bytes.ContainsRune(prefix, '\r') && !bytes.ContainsRune(prefix, '\n') {
		crToLF := runes.Map(func(c rune) rune {
			if c == '\r' {
				return '\n'
			}
			return c
		})
		r.buffered = bufio.NewReaderSize(transform.NewReader(r.buffered, crToLF), sniffBytes)
		r.source.src = r.buffered
	}
}

// skipWhitespace consumes leading whitespace and returns the next byte without consuming it.
func (r *fileReader) skipWhitespace() (byte, error) {
	for blank := make([]byte, 1); ; {
		next, err := r.buffered.Peek(1)
		if err != nil {
			return 0, err
		}
		if !bytes.Contains([]byte(" \t\r\n"), next) {
			return next[0], nil
		}
		if _, err := r.source.Read(blank); err != nil {
			return 0, err
		}
	}
}

// emit passes the next user to the consumer of the iterator. If err is not nil, it passes an *Error
// for the entry at the file offset instead. It reports whether the consumer wants more entries.
func (r *fileReader) emit(u User, offset int64, err error) bool {
	if err != nil {
		u, err = User{}, r.entryError(offset, false, err)
	}
	more := r.yield(u, err)
	r.entryNumber++
	return more
}

func (r *fileReader) entryError(offset int64, fatal bool, err error) error {
	return &Error{Entry: r.entryNumber, Line: r.source.lineNumber(offset), Fatal: fatal, Err: err}
}

// lineReader is an io.Reader that maps recent file offsets to line numbers. It fails with
// errEntryTooLong once remaining bytes have been read, so callers reset remaining for each entry.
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
