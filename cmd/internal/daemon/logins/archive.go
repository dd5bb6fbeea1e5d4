package logins

import (
	"crypto/cipher"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/logbook"
)

// archive stores the logins of one kind (succeeded, failed or incomplete), oldest first. A login
// waits in memory until it is written to a file. History.mu guards all fields except current.
type archive struct {
	kind   string
	limits archiveLimits

	// pending queues the logins that are waiting to be written to a history file, and pendingSteps
	// is their total number of steps. dequeued counts all logins that have ever been removed from
	// this queue.
	pending      []*logbook.Login
	pendingSteps int
	dequeued     int
	files        []fileInfo

	// current is the writer of the archive's newest file, or nil if no file is open. Only the
	// holder of History.writeMu uses it.
	current *fileWriter
}

// fileInfo describes one login history file.
type fileInfo struct {
	fileSummary

	name   string
	number int
	size   int64
}

// archiveLimits limits the number of logins in an archive, its size on disk, and the number of
// logins that wait in memory when the disk cannot be written.
type archiveLimits struct {
	maxLogins, maxBytes int64
	maxPending          int
}

const (
	// diskBytesPerLogin sets the disk limit of the login history: an archive that retains n logins
	// may use n times this many bytes. The limit holds even if clients submit long names.
	diskBytesPerLogin = 200
	// maxFileBytes limits the size of a history file, and thus the memory of a query, which loads
	// one file at a time.
	maxFileBytes = 8 << 20
	// minFilesPerArchive is the minimum number of files that an archive of past logins has when it
	// reaches its size limit. Old logins are deleted one whole file at a time, so each file must
	// hold only a small share of them.
	minFilesPerArchive = 8
	// maxPendingLogins limits how many logins each archive of the login history queues in memory
	// until they are written to a file.
	maxPendingLogins = 10_000
)

func newArchiveLimits(maxLogins int) archiveLimits {
	return archiveLimits{maxLogins: int64(maxLogins), maxBytes: int64(maxLogins) * diskBytesPerLogin, maxPending: min(maxLogins, maxPendingLogins)}
}

// maxFileSize returns the size in bytes at which an archive closes its current file and starts a
// new one.
func (l archiveLimits) maxFileSize() int64 { return min(maxFileBytes, l.maxBytes/minFilesPerArchive) }

// enqueue adds a login to the in-memory queue of logins to write to disk, and drops the oldest
// queued logins if the queue is full. It returns the number of logins lost that way. Dropped logins
// do not count as lost if the archive's retention limit would have removed them anyway.
func (a *archive) enqueue(l *logbook.Login) (lost int) {
	a.pending, a.pendingSteps = append(a.pending, l), a.pendingSteps+len(l.Steps)
	for len(a.pending) > a.limits.maxPending || a.pendingSteps > stepsPerLogin*a.limits.maxPending && len(a.pending) > 1 {
		a.dequeue(1)
		if int64(a.limits.maxPending) < a.limits.maxLogins {
			lost++
		}
	}
	return lost
}

// dequeue removes the n oldest logins from the archive's in-memory queue.
func (a *archive) dequeue(n int) {
	for _, l := range a.pending[:n] {
		a.pendingSteps -= len(l.Steps)
	}
	clear(a.pending[:n])
	a.pending, a.dequeued = a.pending[n:], a.dequeued+n
}

// count returns the number of logins in the archive, both in memory and in files.
func (a *archive) count() int64 {
	n := int64(len(a.pending))
	for i := range a.files {
		n += a.files[i].count
	}
	return n
}

// evictFiles removes the oldest files from the archive's list and returns them for the caller to
// delete. It evicts files that exceed the count or size limit, or whose logins all ended before
// cutoff (Unix nanoseconds).
func (a *archive) evictFiles(cutoff int64) []fileInfo {
	count, size, n := a.count(), int64(0), 0
	for i := range a.files {
		size += a.files[i].size
	}
	for ; n < len(a.files); n++ {
		f := &a.files[n]
		if a.current != nil && n == len(a.files)-1 || count-f.count < a.limits.maxLogins && size <= a.limits.maxBytes-a.limits.maxFileSize() && f.last >= cutoff {
			break
		}
		count, size = count-f.count, size-f.size
	}
	evicted := slices.Clone(a.files[:n])
	a.files = slices.Delete(a.files, 0, n)
	return evicted
}

// historyDir is the directory of the login history files, together with their encryption settings.
type historyDir struct {
	*os.Root

	aead  cipher.AEAD
	magic fileMagic
	// wrapWriter, if set, wraps the writer of each new file. Tests use it to simulate a full disk.
	wrapWriter func(io.Writer) io.Writer
}

// fileExtension is the suffix of login history files.
const fileExtension = ".logins"

// parseFileName splits a history file name such as "failed-00000012.logins" into the archive kind
// and the sequence number.
func parseFileName(name string) (kind string, number int, ok bool) {
	kind, digits, _ := strings.Cut(strings.TrimSuffix(name, fileExtension), "-")
	number, err := strconv.Atoi(digits)
	return kind, number, err == nil && strings.HasSuffix(name, fileExtension)
}

// fileWriter appends logins to an open history file.
type fileWriter struct {
	fileInfo
	*frameEncoder

	dst    io.Writer
	osFile *os.File
	buffer []byte
}

// createFile creates a login history file that is named after its kind, such as "failed", and its
// sequence number. It writes a placeholder header, in which the number of logins and their time
// range are still zero.
func (d *historyDir) createFile(kind string, number int) (*fileWriter, error) {
	name := fmt.Sprintf("%s-%08d%s", kind, number, fileExtension)
	f, err := d.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	w := &fileWriter{fileInfo: fileInfo{name: name, number: number, size: int64(fileHeaderSize)}, frameEncoder: newFrameEncoder(d.aead), dst: f, osFile: f}
	if d.wrapWriter != nil {
		w.dst = d.wrapWriter(f)
	}
	if _, err := w.dst.Write(fileSummary{}.encodeHeader(d.magic)); err != nil {
		return nil, errors.Join(err, f.Close(), d.remove(name))
	}
	return w, nil
}

// writeFrame appends one frame (a checksummed batch of logins) to the history file, with as many of
// the logins as fit, and returns their number. After an error the file may end in a partial frame,
// so nothing more may be written to it.
func (w *fileWriter) writeFrame(logins []*logbook.Login) (int, error) {
	var n int
	w.buffer, n = w.appendFrame(w.buffer[:0], logins)
	if _, err := w.dst.Write(w.buffer); err != nil {
		return 0, err
	}
	for _, l := range logins[:n] {
		w.include(l)
	}
	w.size += int64(len(w.buffer))
	return n, nil
}

// finish writes the final header, with the count and time range of the file's logins, and closes
// the file.
func (w *fileWriter) finish(magic fileMagic) error {
	_, err := w.osFile.WriteAt(w.encodeHeader(magic), 0)
	return errors.Join(err, w.osFile.Close())
}

// remove deletes a history file. It is not an error if the file does not exist.
func (d *historyDir) remove(name string) error {
	if err := d.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readFile returns the first f.size bytes of a history file, or fewer if the file is shorter. It
// reuses buf if buf is large enough.
func (d *historyDir) readFile(f *fileInfo, buf []byte) ([]byte, error) {
	in, err := d.Open(f.name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }() // a failed close cannot lose data on a read-only file
	buf = resize(buf, int(f.size))
	n, err := io.ReadFull(in, buf)
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		err = nil
	}
	return buf[:n], err
}
