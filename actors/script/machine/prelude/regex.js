// java.util.regex.Pattern and Matcher.
class Pattern extends JavaObject {
  constructor(pattern, flags = 0) {
    super();
    const named = [[2, 'i'], [8, 'm'], [32, 's']].filter(([bit]) => flags & bit).map(([, flag]) => flag).join('');
    Object.defineProperty(this, 'state', { value: { pattern, flags: named, source: flags & 16 ? `\\Q${pattern}\\E` : pattern } });
    compileJavaRegex(this.state.source, named);
  }
  static compile(pattern, flags = 0) { return new Pattern(pattern, flags); }
  static matches(pattern, value) { return new Pattern(pattern).matcher(value).matches(); }
  static quote(value) { return `\\Q${value}\\E`; }
  matcher(value) { return new Matcher(this, String(value)); }
  split(value, max = 0) { return splitByRegex(String(value), this.state.source, max, this.state.flags); }
  pattern() { return this.state.pattern; }
  asPredicate() { return (value) => this.matcher(value).find(); }
  toString() { return this.state.pattern; }
}
defineConstants(Pattern, { CASE_INSENSITIVE: 2, MULTILINE: 8, LITERAL: 16, DOTALL: 32, UNICODE_CASE: 64 });

class Matcher extends JavaObject {
  constructor(pattern, value) { super(); Object.defineProperty(this, 'state', { value: { pattern: pattern.state, value, match: null, at: 0 } }); }
  matches() { return this.tried('^(?:', ')$'); }
  lookingAt() { return this.tried('^(?:', ')'); }
  tried(before, after) {
    this.state.match = compileJavaRegex(before + this.state.pattern.source + after, this.state.pattern.flags).exec(this.state.value);
    return this.state.match !== null;
  }
  find(from = undefined) {
    const by = compileJavaRegex(this.state.pattern.source, `${this.state.pattern.flags}g`);
    by.lastIndex = from === undefined ? this.state.at : from;
    this.state.match = by.exec(this.state.value);
    if (this.state.match !== null) this.state.at = this.state.match.index + Math.max(this.state.match[0].length, 1);
    return this.state.match !== null;
  }
  group(which = 0) {
    const { match } = this.state;
    if (match === null) throw javaError('java.lang.IllegalStateException', 'No match found');
    if (typeof which === 'string') {
      if (!match.groups || !(which in match.groups)) throw illegalArgument(`No group with name <${which}>`);
      return match.groups[which];
    }
    if (which >= match.length) throw javaError('java.lang.IndexOutOfBoundsException', `No group ${which}`);
    return match[which];
  }
  groupCount() { return new RegExp(`${compileJavaRegex(this.state.pattern.source, this.state.pattern.flags).source}|`).exec('').length - 1; }
  start() { this.group(); return this.state.match.index; }
  end() { return this.state.match.index + String(this.group()).length; }
  hitEnd() { return this.state.at >= this.state.value.length; }
  reset() { this.state.at = 0; this.state.match = null; return this; }
  replaceAll(by) { return this.state.value.replace(compileJavaRegex(this.state.pattern.source, `${this.state.pattern.flags}g`), javaReplacer(String(by))); }
  replaceFirst(by) { return this.state.value.replace(compileJavaRegex(this.state.pattern.source, this.state.pattern.flags), javaReplacer(String(by))); }
}
javaClass('java.util.regex.Pattern', Pattern);
javaClass('java.util.regex.Matcher', Matcher);
