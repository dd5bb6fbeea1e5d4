package record

import "time"

// Note is what a backup says of itself.
type Note struct {
	Made    time.Time
	Release string // that made it
}

// noteVersion is the version of a note's form. A backup with a later one is restored as well.
const noteVersion = 1

func (n *Note) pass(f *form) {
	f.time(&n.Made)
	f.Serialize(&n.Release)
}

// Bytes are what ReadNote reads.
func (n Note) Bytes() []byte {
	f := begin(noteVersion, 32)
	n.pass(&f)
	return f.Bytes()
}

// ReadNote reads the note of a backup. One that has none, as those of earlier releases, or one that
// this release does not understand, says nothing.
func ReadNote(b []byte) Note {
	var n Note
	f, err := open("a note", noteVersion, b)
	if err != nil {
		return Note{}
	}
	if n.pass(&f); f.Finish() != nil {
		return Note{}
	}
	return n
}
