package config

import (
	"errors"
	"slices"
	"strings"

	"sojourn/http/changelog"
	"sojourn/internal/realm"
)

// ErrTooLarge refuses a document of more than realm.MaxDocumentBytes.
var ErrTooLarge = errors.New("the document is too large")

// Address identifies a document.
type Address struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

// AddressOf returns the address of d.
func AddressOf(d realm.Document) Address { return Address{Kind: d.Kind, Realm: d.Realm, ID: d.ID} }

// Problem is what is wrong with one document.
type Problem struct {
	Address
	Err error
}

// Refusals is the error of a change whose documents break rules. It wraps the first problem.
type Refusals []Problem //nolint:errname // a list

func (r Refusals) Error() string { return r[0].Err.Error() }
func (r Refusals) Unwrap() error { return r[0].Err }

// add records err, unless it is nil.
func (r *Refusals) add(w Write, err error) {
	if err != nil {
		*r = append(*r, Problem{Address: w.Address(), Err: err})
	}
}

func (r Refusals) has(w Write) bool {
	return slices.ContainsFunc(r, func(p Problem) bool { return p.Address == w.Address() })
}

// Remarks returns problems as the REST API has them. The list is not nil.
func Remarks(problems []Problem) []changelog.Remark {
	remarks := make([]changelog.Remark, len(problems))
	for i, p := range problems {
		remarks[i] = changelog.Remark{Address: changelog.Address{Kind: string(p.Kind), Realm: string(p.Realm), ID: p.ID}, Message: p.Err.Error()}
		if invalid, isSetting := errors.AsType[*realm.SettingError](p.Err); isSetting {
			remarks[i].Attribute = invalid.Attribute
			remarks[i].Message = strings.TrimPrefix(remarks[i].Message, "settings "+invalid.Document+": ")
		}
	}
	return remarks
}
