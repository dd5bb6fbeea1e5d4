package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// blockLimit is how long the commands of one block may take, on a busy machine.
const blockLimit = 2 * time.Minute

// TestDocumentedCommands runs the commands in the README and in docs. It sends the code blocks of each page to one shell, in a
// directory that looks like a clone of the repository. An HTML comment before a block controls how it runs:
//
//	<!-- not run: WHY -->   skip the block
//	<!-- serves -->         run the block until the page ends; the next block waits until the server is ready
//	<!-- 3 members -->      the next block waits until this many members are ready
//	<!-- needs PROGRAM -->  skip the block unless this program, or the file at this path, is installed
//	<!-- opens URL -->      the block serves this URL, where the test signs in; the following text block is
//	                        the expected content of the page
//	<!-- long, ... -->      run the block only with LONG=1, because it is slow or downloads libraries
//	<!-- file NAME -->      write the block, which may be in any language, to this file
//
// "needs" and "opens" can be combined, separated by a comma. A text block after a command block is the expected
// output, with "..." for the parts that vary.
//
// Four more markers go on a line by themselves. "<!-- with a member -->" first starts a server as install.md
// describes. "<!-- with a cluster -->" runs the blocks of its section in a separate shell, against the test
// cluster of cluster.md, and only with LONG=1. "<!-- with its own addresses -->" is for a page whose configuration
// file sets the address. For "<!-- with the release before -->", see the constant earlier.
func TestDocumentedCommands(t *testing.T) {
	for _, tool := range []string{"bash", "curl"} {
		testenv.Program(t, tool)
	}
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		must(t, err)
		blocks := blocksOf(string(text))
		if len(blocks) == 0 {
			continue
		}
		blocks, upgrade := splitSection(string(text), earlierReleaseMarker, blocks)
		if len(upgrade) > 0 && testenv.Long() { // it builds the previous release
			t.Run(filepath.Base(page)+" upgrade", func(t *testing.T) {
				t.Parallel()
				runUpgradeSection(t, readClusterSetup(t)[0], upgrade)
			})
		}
		blocks, clustered := splitSection(string(text), "\n<!-- with a cluster -->\n", blocks)
		if len(clustered) > 0 && testenv.Long() {
			t.Run(filepath.Base(page)+" cluster", func(t *testing.T) {
				t.Parallel()
				reader := newManualShell(t)
				for _, b := range slices.Concat(readClusterSetup(t), clustered) {
					reader.do(t, b)
				}
			})
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			reader := newManualShell(t)
			if strings.Contains(string(text), "\n<!-- with its own addresses -->\n") {
				reader.typeText(t, "unset SOJOURN_HTTP_ADDR SOJOURN_SERVER\n")
			}
			if strings.Contains(string(text), "\n<!-- with a member -->\n") {
				for _, b := range readGuideSection(t, "install.md", "Start a server") {
					reader.do(t, b)
				}
			}
			for _, b := range blocks {
				reader.do(t, b)
			}
		})
	}
}

func manualPages(t *testing.T) []string {
	t.Helper()
	pages, err := filepath.Glob("../../../docs/*.md")
	must(t, err)
	sections, err := filepath.Glob("../../../docs/*/*.md")
	must(t, err)
	return slices.Concat(pages, sections, []string{"../../../README.md"})
}

// readClusterSetup returns the blocks that start the three-member test cluster and add a user.
func readClusterSetup(t *testing.T) []block {
	t.Helper()
	return readGuideSection(t, "cluster.md", "Try a cluster on one machine")
}

// readGuideSection returns the blocks under one second-level heading of a page in docs/guides.
func readGuideSection(t *testing.T, page, heading string) []block {
	t.Helper()
	text, err := os.ReadFile("../../../docs/guides/" + page)
	must(t, err)
	_, section, found := strings.Cut(string(text), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return blocksOf(section)
}

// block is a block of commands in a page.
type block struct {
	line     int
	commands string
	serves   bool
	members  int    // how many members it starts in the background
	needs    string // the program, or the absolute path of a file, that must be installed, or ""
	opens    string // the URL that it serves, or ""
	prints   string // the expected output, or "" if the page shows none
}

var (
	fences       = regexp.MustCompile("(?ms)^(?:<!-- ([^\n]*) -->\n)?```([a-z]+)\n(.*?)^```$")
	startMembers = regexp.MustCompile(`^(\d+) members$`)
)

// blocksOf returns the blocks of a page that the test runs.
func blocksOf(page string) []block {
	var all []block
	printed := false // whether a text block here is the previous block's expected output
	for _, at := range fences.FindAllStringSubmatchIndex(page, -1) {
		group := func(i int) string {
			if at[2*i] < 0 {
				return ""
			}
			return page[at[2*i]:at[2*i+1]]
		}
		comment, kind, text := group(1), group(2), group(3)
		file, written := strings.CutPrefix(comment, "file ")
		comment, lasts := strings.CutPrefix(comment, "long, ")
		comment, opens, _ := strings.Cut(comment, "opens ")
		comment = strings.TrimSuffix(comment, ", ")
		switch {
		case lasts && !testenv.Long():
			printed = false
		case written:
			all = append(all, block{
				line:     strings.Count(page[:at[6]], "\n") + 1,
				commands: fmt.Sprintf("mkdir -p %s\ncat >%s <<'END OF FILE'\n%sEND OF FILE\n", filepath.Dir(file), file, text),
			})
			printed = false
		case kind != "sh" && kind != "text" && kind != "json": // an example that is not run
		case kind != "sh":
			if printed {
				all[len(all)-1].prints = text
			}
			printed = false
		case strings.HasPrefix(comment, "not run: "):
			printed = false
		default:
			b := block{line: strings.Count(page[:at[6]], "\n") + 1, commands: text, serves: comment == "serves", opens: opens}
			if program, ok := strings.CutPrefix(comment, "needs "); ok {
				b.needs = program
			}
			if started := startMembers.FindStringSubmatch(comment); started != nil {
				b.members, _ = strconv.Atoi(started[1]) // digits
			}
			all = append(all, b)
			printed = true
		}
	}
	return all
}

// isInstalled looks for a program, or for the file at an absolute path. It does so in a subtest, so
// that a skip is reported and the rest of the page still runs.
func isInstalled(t *testing.T, name string) (found bool) {
	t.Run("needs "+filepath.Base(name), func(t *testing.T) {
		if !filepath.IsAbs(name) {
			if _, err := exec.LookPath(name); err != nil { // the page's shell searches only PATH
				testenv.Missing(t, "the program "+name)
			}
		} else if _, err := os.Stat(name); err != nil {
			testenv.Missing(t, "the file "+name)
		}
		found = true
	})
	return found
}

// manualShell simulates a reader who types a page's commands into a shell.
type manualShell struct {
	dir, address string
	shell        io.Writer
	done         <-chan string // receives a line for each successful block; closed when the shell exits
	password     string        // of the demo user
	typed        int           // blocks so far
}

// newManualShell starts a shell. Each reader uses its own loopback address instead of 127.0.0.1, so that the ports in
// the docs are free. A shell function replaces "go", so that the prebuilt binary is used.
func newManualShell(t *testing.T) *manualShell {
	t.Helper()
	r := &manualShell{dir: t.TempDir(), address: fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+rand.N(250))}
	program := builtBinary(t)
	clone, err := filepath.Abs("../../..")
	must(t, err)
	for _, name := range []string{"actors", "cluster", "cmd", "cts", "docs", "go.mod", "go.sum", "http", "internal"} {
		must(t, os.Symlink(filepath.Join(clone, name), filepath.Join(r.dir, name)))
	}
	temp := filepath.Join(r.dir, "tmp")
	must(t, os.Mkdir(temp, 0o700))

	cmd := exec.Command("bash", "-e")
	cmd.Dir, cmd.SysProcAttr = r.dir, processAttributes()
	cmd.Env = append(environment(), "PROGRAM="+program, "TMPDIR="+temp, "SOJOURN_LIMITS_MIN_FREE_DISK=64MiB",
		"SOJOURN_CLUSTER_SLOW=2", "SOJOURN_LIMITS_REQUEST_TIME=25s", // tolerate a busy machine
		"SOJOURN_HTTP_ADDR="+r.address+":8080", "SOJOURN_SERVER=http://"+r.address+":8080/am")
	cmd.Stderr = t.Output()
	shell, err := cmd.StdinPipe()
	must(t, err)
	ends, ending, err := os.Pipe()
	must(t, err)
	cmd.ExtraFiles = []*os.File{ending}
	must(t, cmd.Start())
	must(t, ending.Close())
	done := make(chan string)
	go func() {
		defer close(done)
		for lines := bufio.NewScanner(ends); lines.Scan(); {
			done <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		_ = shell.Close()
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // kills the whole process group
		for range done {
		}
		_ = cmd.Wait() // failed blocks have already been reported
		must(t, ends.Close())
	})
	r.shell, r.done = shell, done
	must(t, os.Symlink(program, filepath.Join(r.dir, "sojourn")))
	r.typeText(t, `go() { case "$1 $2 $3" in "build -o hello") command go "$@"; return ;; esac
case "$1 $2" in "build "*) ln -sf "$PROGRAM" "$3" ;; "run ."|"get "*) command go "$@" ;; "run "*) shift 2; "$PROGRAM" "$@" ;; "mod "*) command go "$@" ;; *) return 1 ;; esac; }
`)
	return r
}

func (s *manualShell) typeText(t *testing.T, text string) {
	t.Helper()
	_, err := io.WriteString(s.shell, text)
	must(t, err)
}

// do runs a block, waits for it, and compares its output with the page.
func (s *manualShell) do(t *testing.T, b block) {
	t.Helper()
	if b.needs != "" && !isInstalled(t, b.needs) {
		return
	}
	s.typed++
	if b.opens != "" {
		s.open(t, b)
		return
	}
	said := filepath.Join(s.dir, fmt.Sprint("said-", s.typed))
	here := strings.NewReplacer("127.0.0.1", s.address, "PASSWORD", s.password).Replace
	background := ""
	if b.serves {
		background = " &"
	}
	s.typeText(t, fmt.Sprintf("{\n%s} >%s 2>&1 </dev/null 3>&-%s\necho >&3\n", here(b.commands), said, background))
	text := func() string {
		raw, err := os.ReadFile(said)
		if !errors.Is(err, fs.ErrNotExist) { // the shell may not have created the file yet
			must(t, err)
		}
		return string(raw)
	}
	select {
	case _, ok := <-s.done:
		if !ok {
			t.Fatalf("line %d: a command failed:\n%s\n%s", b.line, b.commands, text())
		}
	case <-time.After(blockLimit):
		t.Fatalf("line %d: not done after %v:\n%s\n%s", b.line, blockLimit, b.commands, text())
	}
	started := b.members
	if b.serves {
		started = 1
	}
	if started > 0 {
		eventually(t, blockLimit, fmt.Sprintf("line %d: %d members are ready", b.line, started), func() bool {
			return strings.Count(text(), `"event":"ready"`) >= started
		})
	}
	if found := demoPassword.FindStringSubmatch(text()); b.serves && found != nil {
		s.password = found[1]
	}
	if missing := firstMissing(text(), here(b.prints)); missing != "" {
		t.Errorf("line %d: the output does not contain %q:\n%s", b.line, missing, text())
	}
}

// installLimit is the timeout for a block that installs libraries first.
const installLimit = 5 * time.Minute

// open runs a block that serves a web page, signs in on that page, and then kills the block's processes.
func (s *manualShell) open(t *testing.T, b block) {
	t.Helper()
	here := strings.NewReplacer("127.0.0.1", s.address).Replace
	said := filepath.Join(s.dir, fmt.Sprint("said-", s.typed))
	keyboard := filepath.Join(s.dir, fmt.Sprint("keyboard-", s.typed)) // a standard input that stays open and empty
	must(t, syscall.Mkfifo(keyboard, 0o600))
	// Run the block in its own process group, so that all its processes can be killed.
	s.typeText(t, fmt.Sprintf("set -m\n{\n%s} >%s 2>&1 <>%s 3>&- &\nset +m\necho $! >&3\n", here(b.commands), said, keyboard))
	group, err := strconv.Atoi(<-s.done)
	must(t, err)
	runs := func() bool { return syscall.Kill(-group, 0) == nil }
	defer func() {
		_ = syscall.Kill(-group, syscall.SIGKILL)
		eventually(t, stopLimit, "what the block has started ends", func() bool { return !runs() })
	}()
	user := newBrowser(t, "ann", "Correct-Horse-7")
	for end := time.Now().Add(installLimit); ; time.Sleep(200 * time.Millisecond) {
		where, page, err := user.visit(here(b.opens), nil, "")
		if err != nil && runs() && time.Now().Before(end) {
			continue // the page is not served yet
		}
		if err != nil || page.status != http.StatusOK || firstMissing(page.body, here(b.prints)) != "" {
			text, _ := os.ReadFile(said)
			t.Errorf("line %d: %s returned %d %q, error %v; output of the commands:\n%s", b.line, where, page.status, page.body, err, text)
		}
		return
	}
}

var demoPassword = regexp.MustCompile(`"password":"([^"]+)"`)

// firstMissing returns the first line of want that does not appear in got in the same order, or "" if all do. Any
// run of whitespace matches any other.
func firstMissing(got, want string) string {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	rest := squeeze(got)
	for line := range strings.Lines(want) {
		for part := range strings.SplitSeq(line, "...") {
			_, after, found := strings.Cut(rest, squeeze(part))
			if !found {
				return strings.TrimSpace(line)
			}
			rest = after
		}
	}
	return ""
}

var (
	links    = regexp.MustCompile(`\]\(([^):]*)\)`)
	headings = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// TestDocumentationLinks checks that every relative link in the docs points to an existing file and heading.
func TestDocumentationLinks(t *testing.T) {
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		must(t, err)
		for _, link := range links.FindAllStringSubmatch(string(text), -1) {
			file, anchor, _ := strings.Cut(link[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			there, err := os.Stat(target)
			if err != nil {
				t.Errorf("%s links to %s, which does not exist", filepath.Base(page), link[1])
				continue
			}
			if anchor != "" && !there.IsDir() && !hasAnchor(t, target, anchor) {
				t.Errorf("%s links to %s, which has no such heading", filepath.Base(page), link[1])
			}
		}
	}
}

// hasAnchor reports whether a heading of the page has the given link anchor.
func hasAnchor(t *testing.T, page, anchor string) bool {
	t.Helper()
	text, err := os.ReadFile(page)
	must(t, err)
	for _, heading := range headings.FindAllStringSubmatch(string(text), -1) {
		name := strings.Map(func(c rune) rune {
			switch {
			case c == ' ':
				return '-'
			case strings.ContainsRune("`,.:;()/?!'\"", c):
				return -1
			}
			return c
		}, strings.ToLower(heading[1]))
		if name == anchor {
			return true
		}
	}
	return false
}
