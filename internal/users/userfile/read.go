package userfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"sojourn/internal/users/identity"
)

// MaxEntryBytes is the maximum size of one user in an import file.
const MaxEntryBytes = 256 << 10

// User is a user read from an import file. An attribute with an empty list must be removed from an
// existing user.
type User struct {
	identity.Identity
	// Password is a password that is not hashed. It is set only with Options.PlaintextPasswords.
	Password identity.Secret
	// NotImported describes the data in the entry that Sojourn cannot import, such as a second
	// factor, a required action at the next login, or a nested object.
	NotImported []string
	// SourceID is the ID that an LDAP directory or Keycloak gave the user. Use it as the account's ID
	// only when creating the user. An existing user may have a different ID, because imports by
	// release 0.3.0 ignored it.
	SourceID string
}

// decoded is a user together with what the Interpretation says about the user's entry.
type decoded struct {
	User
	uses     []FieldUse
	warnings []string
}

// Error describes an invalid entry in an import file. Entry and Line count from one. Line is where
// the entry ends or, if the file is truncated or malformed, where the unreadable part begins. Line
// is zero if the entry is invalid only because of another entry.
type Error struct {
	Entry, Line int
	// Fatal is true if reading stopped at this error, so the rest of the file was not read.
	Fatal bool
	Err   error
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return fmt.Sprintf("entry %d: %v", e.Entry, e.Err)
	}
	msg := fmt.Sprintf("entry %d, line %d: %v", e.Entry, e.Line, e.Err)
	if e.Fatal {
		msg += "; the rest of the file was not read"
	}
	return msg
}

func (e *Error) Unwrap() error { return e.Err }

// ErrNotUser marks an entry that is not a user, such as a group, a service account or a row of
// totals. It does not mean that the file is invalid.
var ErrNotUser = errors.New("not a user entry")

// Errors that usually make the rest of an import file unreadable.
var (
	errEntryTooLong  = fmt.Errorf("entry is longer than %d bytes", MaxEntryBytes)
	errUnknownFormat = errors.New(`unknown file format: expected JSON, LDIF, Authelia's YAML, htpasswd, or CSV with a "userName" column or an "email" column; ` +
		`if the column has another name, map it to userName`)
)

// The values of Interpretation.Format.
const (
	formatJSON     = "JSON"
	formatCSV      = "CSV"
	formatLDIF     = "LDIF"
	formatAuthelia = "Authelia"
	formatHtpasswd = "htpasswd"
)

// sniffBytes is how much of a file is examined to detect its format.
const sniffBytes = 16 << 10

// Reader reads the users of one import file, and records how it interpreted them.
type Reader struct {
	options  Options
	mapping  fieldMapping
	buffered *bufio.Reader
	source   *lineReader // wraps the buffered reader, to track line numbers and limit entry size
	yield    func(User, error) bool
	stopped  bool // whether the consumer wants no more entries

	entryNumber int
	entryByName map[string]int // detects duplicates; the key is identity.Key of the username
	names       map[string]fieldName
	groupSource map[string]string // the first group of the file that got each short name
	report      recorder
	// hasForeignUsers is true if an entry came from a system that may have second factors.
	// namesFactors is true if the file has a field that shows which users have one.
	hasForeignUsers, namesFactors bool
}

// NewReader returns a Reader for a file in any supported format. It returns an error if the options
// are invalid.
func NewReader(file io.Reader, options Options) (*Reader, error) {
	mapping, err := newFieldMapping(options.Fields)
	if err != nil {
		return nil, err
	}
	if err := checkGroupMapping(options.Groups); err != nil {
		return nil, err
	}
	buffered := bufio.NewReaderSize(file, sniffBytes)
	return &Reader{
		options: options, mapping: mapping, buffered: buffered, source: &lineReader{src: buffered, remaining: MaxEntryBytes},
		entryNumber: 1, entryByName: map[string]int{}, names: map[string]fieldName{}, groupSource: map[string]string{},
		report: recorder{fieldIndex: map[FieldUse]int{}},
	}, nil
}

// Users returns the file's entries, and can be iterated once. It detects the format from the start
// of the file. The caller must set each user's realm.
//
// JSON input is one object per line, a list of objects, or an API response or export with such a
// list: {"result":[...]}, {"users":[...]}, {"Resources":[...]}. An entry whose only username field
// is "name" is in Sojourn's own format, which Write produces. Every other entry is decoded by the
// field names that other systems use.
//
// Names must be unique and pass identity.CheckName after identity.StripInvisible, a status must be
// recognized, and no JSON field may appear twice. An invalid entry yields an *Error, and reading
// continues with the next entry. A read error, or input that cannot be split into entries, yields
// an *Error and ends the sequence.
//
// The Reader retains every username. It also holds an LDIF or YAML file in memory, because the
// groups of an LDIF file may follow their members.
func (r *Reader) Users() iter.Seq2[User, error] {
	return func(yield func(User, error) bool) {
		r.yield = yield
		offset, err := r.readAll()
		if r.stopped {
			return
		}
		if err != nil {
			yield(User{}, &Error{Entry: r.entryNumber, Line: r.source.lineNumber(offset), Fatal: true, Err: err})
		} else if err := r.mapping.checkAllUsed(); err != nil {
			r.report.warn(err.Error())
		}
		if err == nil && r.entryNumber == 1 {
			r.report.warn("the file has no users: check that the export was complete")
		}
		if r.hasForeignUsers && !r.namesFactors {
			r.report.warn(warningUnknownFactors)
		}
	}
}

// Interpretation returns how the entries that have been read so far were interpreted.
func (r *Reader) Interpretation() Interpretation { return r.report.result() }

// readAll detects the file's format and yields all its entries. On failure, it also returns the
// file offset of the error.
func (r *Reader) readAll() (offset int64, err error) {
	if err := r.openText(); err != nil {
		return 0, err
	}
	first, err := r.skipWhitespace()
	switch {
	case errors.Is(err, io.EOF):
		return 0, nil
	case err != nil:
		return r.source.offset, err
	case first == '{' || first == '[':
		return r.readJSON()
	}
	if _, err := r.buffered.Peek(sniffBytes); err != nil && !errors.Is(err, io.EOF) {
		return r.source.offset, err
	}
	r.convertCRLineEndings()
	prefix, _ := r.buffered.Peek(sniffBytes) // the error only means that the file is shorter than sniffBytes
	switch {
	case isLDIF(prefix):
		return r.readLDIF()
	case isAuthelia(prefix):
		return r.readAuthelia()
	case isHtpasswd(prefix):
		return r.readHtpasswd()
	}
	offset, err = r.readCSV(prefix)
	if errors.Is(err, errUnknownFormat) && (bytes.HasPrefix(prefix, []byte("//")) || bytes.HasPrefix(prefix, []byte("/*"))) {
		err = errors.New("the file starts with a comment, which JSON does not allow: remove it")
	}
	return offset, err
}

// openText rejects common files that are not text, and prepares to read the others as UTF-8 without
// a byte order mark.
func (r *Reader) openText() error {
	const longestSignature = 5
	prefix, err := r.buffered.Peek(longestSignature)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	for _, fileType := range [...]struct{ signature, advice string }{
		{"PK\x03\x04", "an Excel or OpenDocument workbook, or a ZIP archive: save the sheet as CSV (UTF-8), or unpack the archive"},
		{"\xd0\xcf\x11\xe0", "an Excel workbook: save the sheet as CSV (UTF-8)"},
		{"\x1f\x8b", "compressed with gzip: unpack it with gunzip"},
		{"%PDF-", "a PDF document: export the users as CSV or JSON"},
		{"```", "a Markdown code block: remove the lines that start with ```"},
		{"<", "XML or HTML: export the users as CSV or JSON"},
	} {
		if bytes.HasPrefix(prefix, []byte(fileType.signature)) {
			return errors.New("the file is " + fileType.advice)
		}
	}
	if bom := "\xef\xbb\xbf"; bytes.HasPrefix(prefix, []byte(bom)) {
		_, _ = r.buffered.Discard(len(bom)) // cannot fail: Peek has just buffered the byte order mark
	}
	if r.options.Decode != nil {
		r.buffered = bufio.NewReaderSize(r.options.Decode(r.buffered), sniffBytes)
		r.source.src = r.buffered
	}
	return nil
}

// readRest returns the rest of the file, which may have up to limit bytes.
func (r *Reader) readRest(limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r.buffered, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = fmt.Errorf("the file is larger than %d MiB, the maximum for %s: split it", limit>>20, r.report.Format)
	}
	return data, err
}

// convertCRLineEndings makes the reader convert carriage returns to newlines if the file uses only
// carriage returns, as old spreadsheets do.
func (r *Reader) convertCRLineEndings() {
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
func (r *Reader) skipWhitespace() (byte, error) {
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
// for the entry that ends on the given line instead. It reports whether the consumer wants more
// entries.
func (r *Reader) emit(d decoded, line int, err error) bool {
	if err == nil {
		err = identity.CheckName(identity.StripInvisible(d.Name))
	}
	key := identity.Key(identity.StripInvisible(d.Name))
	if first, duplicate := r.entryByName[key]; duplicate && err == nil {
		line, err = 0, fmt.Errorf("user %s is a duplicate of entry %d", d.Name, first)
	}
	if err != nil {
		d, err = decoded{}, &Error{Entry: r.entryNumber, Line: line, Err: err}
	} else {
		r.entryByName[key] = r.entryNumber
		r.report.addUser(d)
	}
	r.stopped = !r.yield(d.User, err)
	r.entryNumber++
	return !r.stopped
}
