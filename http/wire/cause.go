package wire

import "sojourn/actors/callback"

// ErrorCode tells a program why a request was refused. Unlike a message, it is the same in every release.
type ErrorCode string

// The error codes. Later releases may add more.
const (
	CodeInvalid      ErrorCode = "invalid"      // a value is not allowed
	CodeTaken        ErrorCode = "taken"        // a name or another unique value is in use
	CodeUnknownRealm ErrorCode = "unknownRealm" // the realm does not exist
)

// The values of Cause.Field for users and groups, apart from attributes such as "mail".
const (
	FieldUsername  = "username"
	FieldPassword  = "userpassword"
	FieldGroupName = "groupname"
)

// Cause is the part of an error's "detail" object that programs can rely on. Each field may be empty.
type Cause struct {
	Code ErrorCode
	// Field names the value that was refused. For a setting, it is the dotted path.
	Field string
	// Problem says what is wrong with the value without naming it, so that a form can show it next to its field.
	Problem string
}

// AppendTo appends the fields of c that are set to the entries of a "detail" object.
func (c Cause) AppendTo(detail []callback.Entry) []callback.Entry {
	for _, entry := range []callback.Entry{{Name: "code", Value: string(c.Code)}, {Name: "field", Value: c.Field}, {Name: "problem", Value: c.Problem}} {
		if entry.Value != "" {
			detail = append(detail, entry)
		}
	}
	return detail
}

// Cause returns the cause in the error's detail, or the zero Cause if the server has reported none.
func (f Failure) Cause() (c Cause) {
	for _, entry := range f.Detail {
		switch text, _ := entry.Value.(string); entry.Name {
		case "code":
			c.Code = ErrorCode(text)
		case "field":
			c.Field = text
		case "problem":
			c.Problem = text
		}
	}
	return c
}
