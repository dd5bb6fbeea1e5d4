package scriptcheck

import (
	"regexp"
	"strings"
)

// reference is a script's use of a Java class or binding. missingExpr is a JavaScript expression
// that is true if the class or binding does not exist.
type reference struct {
	line        int
	missingExpr string
}

const bindingPrefix = "binding "

// These limits bound the work of checking a script that is crafted to contain many names. Published
// scripts stay far below them.
const (
	maxNames            = 300
	maxImporterArgBytes = 5000 // maximum length of the argument list of a JavaImporter call
)

var (
	base64Pattern = regexp.MustCompile(`^[\w+/\r\n-]{16,}={0,2}$`)
	// stringOrCommentPattern matches a JavaScript string literal or comment.
	stringOrCommentPattern    = regexp.MustCompile(`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//[^\n]*|(?s:/\*.*?\*/)`)
	requirePattern            = regexp.MustCompile(`\brequire\(\s*["']([^"'\n]+)["']\s*\)`)
	classPattern              = regexp.MustCompile(`\b(?:java|javax|org|com)(?:\.[a-z_]\w*)+\.[A-Z]\w*`)
	importerCallPattern       = regexp.MustCompile(`\bJavaImporter\(([\w.,\s]*)\)`)
	importerAssignmentPattern = regexp.MustCompile(`(\w+)\s*=\s*(?:new\s+)?JavaImporter\(([\w.,\s]*)\)`)
	withPattern               = regexp.MustCompile(`\bwith\s*\(\s*(\w+)\s*\)`)
	// bindingPattern matches the names of the global objects (bindings) that PingAM provides to
	// scripts of either evaluator version.
	bindingPattern = regexp.MustCompile(`(?:^|[^.\w$])(action|callbacks|callbacksBuilder|cookieName|existingSession|httpClient|idRepository|JavaImporter|jwtAssertion|jwtValidator|` +
		`logger|nodeState|openidm|policy|realm|requestCookies|requestHeaders|requestParameters|require|resumedFromSuspend|` +
		`scriptName|secrets|sharedState|systemEnv|transientState|utils)\b`)
	shortClassPattern = regexp.MustCompile(`(?:\b(\w+)\.|(?:^|[^.\w]))([A-Z]\w*)`)
)

// lineAt returns the 1-based number of the line that contains a byte offset in src.
func lineAt(src string, offset int) int { return 1 + strings.Count(src[:offset], "\n") }

// stripComments removes the comments from src, and also empties its string literals if stripStrings
// is set. It preserves line numbers and converts line endings to "\n".
func stripComments(src string, stripStrings bool) string {
	return stringOrCommentPattern.ReplaceAllStringFunc(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(src), func(part string) string {
		switch {
		case part[0] == '/':
			return " " + strings.Repeat("\n", strings.Count(part, "\n"))
		case stripStrings:
			return `""`
		}
		return part
	})
}

// findRequiredLibraries returns the libraries that a script loads by calling require with a string
// literal.
func findRequiredLibraries(src string) (all []libraryRef) {
	src = stripComments(src, false)
	for _, match := range requirePattern.FindAllStringSubmatchIndex(src, -1) {
		all = append(all, libraryRef{src[match[2]:match[3]], lineAt(src, match[0])})
	}
	return all
}

type libraryRef struct {
	name string
	line int
}

// findReferences returns the Java classes and bindings that a script uses without defining them, up
// to maxNames. The keys are descriptions such as "class java.util.Date".
func findReferences(src string, isLibrary bool) map[string]reference {
	src = stripComments(src, true)
	names := map[string]reference{}
	add := func(key string, at int, missingExpr string) {
		if _, found := names[key]; !found && len(names) < maxNames {
			names[key] = reference{lineAt(src, at), missingExpr}
		}
	}
	// Ignore JavaImporter arguments, because importing a missing class is harmless unless the class
	// is used.
	used := importerCallPattern.ReplaceAllStringFunc(src, func(part string) string { return strings.Repeat(" ", len(part)) })
	for _, at := range classPattern.FindAllStringIndex(used, -1) {
		add("class "+src[at[0]:at[1]], at[0], "String("+src[at[0]:at[1]]+").startsWith('[JavaPackage')")
	}
	importerArgs, importerByClass := findImporters(src)
	for _, at := range shortClassPattern.FindAllStringSubmatchIndex(used, -1) {
		from, short := "", src[at[4]:at[5]]
		if from = importerByClass[short]; at[2] >= 0 {
			from = src[at[2]:at[3]]
		}
		if imported, found := importerArgs[from]; found {
			add("class "+short+" in the packages of "+from, at[4], "!('"+short+"' in JavaImporter("+imported+"))")
		}
	}
	if isLibrary { // a library receives its bindings from the script that loads it
		return names
	}
	seen := map[string]bool{}
	for _, at := range bindingPattern.FindAllStringSubmatchIndex(src, -1) {
		binding := src[at[2]:at[3]]
		if !seen[binding] && !definesOrTests(src, binding) {
			add(bindingPrefix+binding, at[2], "typeof "+binding+" === 'undefined'")
		}
		seen[binding] = true
	}
	return names
}

// findImporters finds a script's JavaImporter variables. importerArgs maps each variable to its
// argument list. importerByClass maps each short class name that a "with" statement brings into
// scope to its importer variable.
func findImporters(src string) (importerArgs, importerByClass map[string]string) {
	importerArgs, importerByClass = map[string]string{}, map[string]string{}
	for _, match := range importerAssignmentPattern.FindAllStringSubmatch(src, -1) {
		if len(importerArgs) < maxNames && len(match[2]) < maxImporterArgBytes {
			importerArgs[match[1]] = match[2]
		}
	}
	for _, match := range withPattern.FindAllStringSubmatch(src, -1) {
		for _, name := range classPattern.FindAllString(importerArgs[match[1]], -1) {
			importerByClass[name[strings.LastIndexByte(name, '.')+1:]] = match[1]
		}
	}
	return importerArgs, importerByClass
}

// definesOrTests reports whether a script declares or assigns the given name, or tests it with
// typeof. The script then does not depend on the engine to provide that name.
func definesOrTests(src, name string) bool {
	return regexp.MustCompile(`\b(?:var|let|const|function|typeof)\s+` + name + `\b` + // a declaration or typeof test
		`|\b` + name + `\s*(?:=[^=]|:)` + // an assignment or object key
		`|\bfunction\b[^(]*\([^)]*\b` + name + `\b[^)]*\)|\([^()]*\b` + name + `\b[^()]*\)\s*=>|\b` + name + `\s*=>`, // a function parameter
	).MatchString(src)
}
