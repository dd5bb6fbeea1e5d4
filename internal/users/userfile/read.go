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

// MaxEntry bounds one user in an import file, in bytes.
const MaxEntry = 256 << 10

// User is one that a file names.
type User struct {
	identity.Identity
	// Missed is what the file says of the user, and nobody here will know: a second
	// factor, an action that is asked for at the next login, an object.
	Missed []string
	// DirectoryID is the entryUUID of an LDIF entry. It is only for a user who is new: release 0.3.0
	// ignored it, so a user who was imported from the same entry may have another ID.
	DirectoryID string
}

// Error says which entry of an import file is wrong, and how. Both
// numbers count from one; Line is where the entry ends or, where the text breaks
// off or is not JSON, where that part begins.
type Error struct {
	Entry, Line int
	// Last says that nothing behind this place was read.
	Last bool
	Err  error
}

func (e *Error) Error() string {
	text := fmt.Sprintf("entry %d, line %d: %v", e.Entry, e.Line, e.Err)
	if e.Last {
		text += "; the rest of the file was not read"
	}
	return text
}

func (e *Error) Unwrap() error { return e.Err }

// ErrNobody is no fault of a file: a directory's entry that is no person, such as the
// one above them all.
var ErrNobody = errors.New("not a user entry")

// What is wrong with an import file as such; reading ends there.
var (
	errEntryTooLong = fmt.Errorf("entry is longer than %d bytes", MaxEntry)
	errNoUsers      = errors.New(`unknown file format: expected JSON, LDIF, or CSV with a "userName" column`)
)

// Read reads users from JSON, LDIF or a table, whichever the file begins as. The realm
// of what it yields is empty; that is the caller's to say. At now it is judged whether
// an account has run out.
//
// JSON is one object a line, a list of objects, or an answer or export that has such a
// list: {"result":[...]}, {"users":[...]}, {"Resources":[...]}. An entry with "name" as
// its only name is Sojourn's own form, which Write writes: name, attributes, hash, status and admin.
// Every other entry is a user as another system shows it, whose words person knows.
//
// Content is strict: names pass identity.CheckName but for marks that nobody sees
// (identity.Unmarked), hashes password.Check, a status is active or inactive, and no
// member comes twice. A wrong entry yields an *Error and reading goes on with the next;
// text that cannot be told into entries yields one and ends it, as does the reader's own
// error. Memory is bounded by MaxEntry.
func Read(r io.Reader, now time.Time) iter.Seq2[User, error] {
	return func(yield func(User, error) bool) {
		head := bufio.NewReaderSize(r, lookAhead)
		if bom, err := head.Peek(3); err == nil && string(bom) == "\xef\xbb\xbf" {
			_, _ = head.Discard(len(bom)) // just peeked, so it is there
		}
		f := &file{head: head, source: &lineReader{from: head, left: MaxEntry}, now: now, entry: 1, yield: yield}
		offset, err := f.read()
		if err != nil {
			yield(User{}, f.fault(offset, true, err))
		}
	}
}

// lookAhead is how much of a file is looked at to tell what it is.
const lookAhead = 16 << 10

// file is an import file that is being read.
type file struct {
	head   *bufio.Reader
	source *lineReader // reads from head
	now    time.Time
	entry  int
	yield  func(User, error) bool
}

// read hands all entries on. The offset is that of the error.
func (f *file) read() (offset int64, err error) {
	first, err := f.begin()
	switch {
	case errors.Is(err, io.EOF):
		return 0, nil
	case err != nil:
		return f.source.offset, err
	case first == '{' || first == '[':
		return f.json()
	}
	f.endLines()
	if f.isLDIF() {
		return f.ldif()
	}
	return f.table()
}

// endLines makes line feeds of a text's carriage returns if it has these alone, as old
// spreadsheets write them.
func (f *file) endLines() {
	ahead, _ := f.head.Peek(lookAhead) // shorter in a small file
	if bytes.ContainsRune(ahead, '\r') && !bytes.ContainsRune(ahead, '\n') {
		feeds := runes.Map(func(r rune) rune {
			if r == '\r' {
				return '\n'
			}
			return r
		})
		f.head = bufio.NewReaderSize(transform.NewReader(f.head, feeds), lookAhead)
		f.source.from = f.head
	}
}

// begin passes over blanks and returns the first byte behind them.
func (f *file) begin() (byte, error) {
	for blank := make([]byte, 1); ; {
		next, err := f.head.Peek(1)
		if err != nil {
			return 0, err
		}
		if !bytes.Contains([]byte(" \t\r\n"), next) {
			return next[0], nil
		}
		if _, err := f.source.Read(blank); err != nil {
			return 0, err
		}
	}
}

// take hands an entry on, or what is wrong with it, and reports whether more are wanted.
func (f *file) take(u User, offset int64, err error) bool {
	if err != nil {
		u, err = User{}, f.fault(offset, false, err)
	}
	more := f.yield(u, err)
	f.entry++
	return more
}

func (f *file) fault(offset int64, last bool, err error) error {
	return &Error{Entry: f.entry, Line: f.source.line(offset), Last: last, Err: err}
}

// lineReader knows the line of each offset that is still of interest, and
// fails when one entry wants more than left bytes.
type lineReader struct {
	from   io.Reader
	left   int
	offset int64
	passed int     // lines before ends
	ends   []int64 // offsets of the line ends read, the oldest first
	// kept is the text from the offset since on.
	kept  []byte
	since int64
}

func (l *lineReader) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errEntryTooLong
	}
	n, err := l.from.Read(p[:min(len(p), l.left)])
	for i, b := range p[:n] {
		if b == '\n' {
			l.ends = append(l.ends, l.offset+int64(i))
		}
	}
	l.kept = append(l.kept, p[:n]...)
	if much := len(l.kept) - MaxEntry; much > MaxEntry {
		l.kept = append(l.kept[:0], l.kept[much:]...)
		l.since += int64(much)
	}
	l.left -= n
	l.offset += int64(n)
	return n, err
}

// text is what was read from one offset to another; nothing if that is more than an entry
// may have.
func (l *lineReader) text(from, to int64) []byte {
	if from < l.since || to-from > MaxEntry {
		return nil
	}
	return l.kept[from-l.since : to-l.since]
}

// pass forgets the line ends before an offset, which must not shrink from call
// to call.
func (l *lineReader) pass(offset int64) {
	for len(l.ends) > 0 && l.ends[0] < offset {
		l.ends = l.ends[1:]
		l.passed++
	}
}

// line tells the line of an offset, under the same rule.
func (l *lineReader) line(offset int64) int {
	l.pass(offset)
	return l.passed + 1
}
