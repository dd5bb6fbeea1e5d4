package state

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
)

// spool is a temporary file that holds a snapshot that was received from another member. In
// an encrypted data directory, the file is a random 16-byte IV followed by the snapshot encrypted
// with AES-CTR. The snapshot format has its own checksum.
type spool struct {
	file   *os.File
	key    []byte // 32-byte AES key, or nil for an unencrypted file
	writer io.Writer
	reader io.Reader
}

// newKeyStream returns the AES-CTR stream that encrypts or decrypts a temporary snapshot file.
func (s *spool) newKeyStream(iv []byte) (cipher.Stream, error) {
	block, err := aes.NewCipher(s.key)
	if err != nil {
		return nil, fmt.Errorf("encrypt snapshot: %w", err)
	}
	return cipher.NewCTR(block, iv), nil
}

// newSpoolWriter prepares file for writing a snapshot. The content is encrypted unless key is nil.
func newSpoolWriter(file *os.File, key []byte) (*spool, error) {
	s := &spool{file: file, key: key, writer: file}
	if key == nil {
		return s, nil
	}
	iv := make([]byte, aes.BlockSize)
	_, _ = rand.Read(iv) // crypto/rand.Read never fails
	stream, err := s.newKeyStream(iv)
	if err != nil {
		return nil, err
	}
	if _, err := file.Write(iv); err != nil {
		return nil, fmt.Errorf("write snapshot file: %w", err)
	}
	s.writer = cipher.StreamWriter{S: stream, W: file}
	return s, nil
}

// Write appends p to the temporary snapshot file, encrypting it if there is a key.
func (s *spool) Write(p []byte) (int, error) {
	n, err := s.writer.Write(p)
	if err != nil {
		err = fmt.Errorf("write snapshot file: %w", err)
	}
	return n, err
}

// newSpoolReader prepares to read the snapshot in a newly opened file, decrypting it unless key is
// nil.
func newSpoolReader(file *os.File, key []byte) (*spool, error) {
	s := &spool{file: file, key: key, reader: file}
	if key == nil {
		return s, nil
	}
	iv := make([]byte, aes.BlockSize)
	if _, err := io.ReadFull(file, iv); err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	stream, err := s.newKeyStream(iv)
	if err != nil {
		return nil, err
	}
	s.reader = cipher.StreamReader{S: stream, R: file}
	return s, nil
}

// Read implements io.Reader.
func (s *spool) Read(p []byte) (int, error) { return s.reader.Read(p) }

// Close closes and deletes the temporary snapshot file.
func (s *spool) Close() error { return errors.Join(s.file.Close(), os.Remove(s.file.Name())) }
