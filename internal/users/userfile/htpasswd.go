package userfile

import (
	"bufio"
	"errors"
	"io"
	"strings"
)

// isHtpasswd reports whether a file starts with lines of the form "name:hash".
func isHtpasswd(prefix []byte) bool {
	const desLength = 13 // the length of a traditional crypt(3) hash, which has no prefix
	hasHash := false
	for i, line := range firstLines(prefix) {
		name, rest, ok := strings.Cut(line, ":")
		if i == 0 && (!ok || strings.ContainsAny(name, ",;\t|\"")) {
			return false
		}
		hash, _, _ := strings.Cut(rest, ":")
		hasHash = hasHash || !strings.ContainsAny(name, ",;\t|") && (looksLikeSecret(hash) || len(hash) == desLength && !strings.ContainsAny(hash, " ,;-"))
	}
	return hasHash
}

// readHtpasswd yields the users in a password file of Apache or nginx, or in a Unix shadow file. On
// failure, it also returns the file offset of the error.
func (r *Reader) readHtpasswd() (offset int64, err error) {
	r.report.Format = formatHtpasswd
	lines := bufio.NewReader(r.source)
	for offset = r.source.offset; ; {
		r.source.remaining = MaxEntryBytes
		line, readErr := lines.ReadString('\n')
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			return offset, readErr
		}
		if text := strings.TrimSpace(line); text != "" && text[0] != '#' {
			d, err := r.parseHtpasswdLine(text)
			if !r.emit(d, r.source.lineNumber(offset), err) {
				return offset, nil
			}
		}
		if readErr != nil {
			return offset, nil
		}
		offset += int64(len(line))
	}
}

func (r *Reader) parseHtpasswdLine(line string) (decoded, error) {
	const shadowFields = 9
	parts := strings.Split(line, ":")
	if len(parts) < 2 {
		return decoded{}, errors.New(`the line has no colon; expected "name:hash"`)
	}
	fields := []field{textField("username", parts[0]), textField("password", parts[1])}
	if len(parts) == shadowFields {
		fields = append(fields, textField("shadowLastChange", parts[2]), textField("shadowExpire", parts[7]))
	} else if len(parts) > 2 {
		fields = append(fields, textField("comment", strings.Join(parts[2:], ":")))
	}
	return r.newEntry().decodeForeign(fields)
}
