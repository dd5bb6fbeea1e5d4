package userimport

import (
	"fmt"
	"slices"

	"sojourn/http/wire"
	"sojourn/internal/users/userfile"
)

// Failure records why one entry of the input file was not imported.
type Failure struct {
	Entry   int    `json:"entry"`
	Message string `json:"message"`
}

// Result is the outcome of importing one file, as --json prints it.
type Result struct {
	DryRun   bool `json:"dryRun"`
	Added    int  `json:"added"`
	Replaced int  `json:"replaced"`
	Existing int  `json:"existing"`
	Failed   int  `json:"failed"`
	// Skipped counts the entries that are not users.
	Skipped        int       `json:"skipped"`
	Errors         []Failure `json:"errors"`
	Administrators []string  `json:"administrators,omitempty"`
	userfile.Interpretation

	HasFactors bool `json:"-"` // whether a user in the file has a second factor
	Uncertain  int  `json:"-"` // see wire.ImportReport.Uncertain
}

// addReport adds the server's report on one batch of users to r. entriesBefore is the number of the
// file's entries that precede the batch. Each entry is one line of a batch.
func (r *Result) addReport(report wire.ImportReport, entriesBefore int) {
	r.Added, r.Replaced, r.Existing, r.Failed = r.Added+report.Created, r.Replaced+report.Replaced, r.Existing+report.Existing, r.Failed+report.Failed
	r.Uncertain += report.Uncertain
	for _, e := range report.Errors {
		entry := entriesBefore + e.Line
		r.Errors = append(r.Errors, Failure{entry, fmt.Sprintf("entry %d: %s", entry, e.Message)})
	}
	slices.SortStableFunc(r.Errors, func(a, b Failure) int { return a.Entry - b.Entry })
}

// Add adds the result of another file to r.
func (r *Result) Add(file string, other *Result) {
	r.Added, r.Replaced, r.Existing, r.Failed = r.Added+other.Added, r.Replaced+other.Replaced, r.Existing+other.Existing, r.Failed+other.Failed
	r.Skipped, r.Uncertain, r.HasFactors = r.Skipped+other.Skipped, r.Uncertain+other.Uncertain, r.HasFactors || other.HasFactors
	r.Administrators = append(r.Administrators, other.Administrators...)
	for _, failure := range other.Errors[:min(len(other.Errors), maxReportedErrors-len(r.Errors))] {
		r.Errors = append(r.Errors, Failure{failure.Entry, file + ": " + failure.Message})
	}
	r.Merge(other.Interpretation)
}
