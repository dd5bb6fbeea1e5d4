const $ = (selector) => document.querySelector(selector)
const root = document.documentElement

// Times are shown in the browser's time zone.
const padTwoDigits = (n) => String(n).padStart(2, '0')
const formatDate = (at, year) => at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year })
const localizeTimes = (part) => {
  for (const time of part.querySelectorAll('time')) {
    const at = new Date(time.dateTime), now = new Date()
    const date = formatDate(at, 'numeric') === formatDate(now, 'numeric') ? '' : `${formatDate(at, at.getFullYear() === now.getFullYear() ? undefined : 'numeric')} `
    const seconds = /:\d\d:/.test(time.textContent) ? `:${padTwoDigits(at.getSeconds())}` : ''
    time.textContent = `${date}${padTwoDigits(at.getHours())}:${padTwoDigits(at.getMinutes())}${seconds}`
  }
}
const formatDateTimeInput = (at) => `${at.getFullYear()}-${padTwoDigits(at.getMonth() + 1)}-${padTwoDigits(at.getDate())}T${padTwoDigits(at.getHours())}:${padTwoDigits(at.getMinutes())}`
const initPage = () => {
  localizeTimes(document)
  for (const input of document.querySelectorAll('[type=datetime-local]')) {
    if (input.value) input.value = formatDateTimeInput(new Date(`${input.value}Z`))
    input.form.onformdata = ({ formData }) => {
      const at = formData.get(input.name)
      if (at) formData.set(input.name, new Date(at).toISOString()); else formData.delete(input.name)
    }
  }
  const night = $('[data-night]')
  if (night) {
    const to = new URL(night.href), evening = new Date()
    evening.setHours(18, 0, 0, 0)
    if (evening > Date.now()) evening.setDate(evening.getDate() - 1)
    to.searchParams.set('since', evening.toISOString())
    evening.setHours(24 + 8)
    to.searchParams.set('until', evening.toISOString())
    night.href = to
    if (night.href === location.href) night.ariaCurrent = 'true'
  }
  $('[data-utc]')?.remove()
}

// patchDOM updates an element to match its new version and leaves unchanged nodes in place. This preserves
// focus, selection, scroll position and open details elements.
const patchDOM = (old, now) => {
  if (old.isEqualNode(now)) return
  if (old.nodeName !== now.nodeName) return old.replaceWith(now)
  if (old.nodeType !== Node.ELEMENT_NODE) { old.data = now.data; return }
  for (const { name } of [...old.attributes]) if (name !== 'open' && !now.hasAttribute(name)) old.removeAttribute(name)
  for (const { name, value } of now.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  const known = new Map([...old.children].filter((part) => part.id).map((part) => [part.id, part]))
  const keptIDs = new Set([...now.children].map((part) => part.id))
  for (const [id, part] of known) if (!keptIDs.has(id)) part.remove()
  let at = old.firstChild
  for (const next of [...now.childNodes]) {
    const same = next.id ? known.get(next.id) : at?.id ? null : at
    if (!same) { old.insertBefore(next, at); continue }
    if (same === at) at = at.nextSibling; else (old.moveBefore ?? old.insertBefore).call(old, same, at)
    patchDOM(same, next)
  }
  while (at) { const next = at.nextSibling; at.remove(); at = next }
}

// The page refreshes itself periodically. A refresh without user activity does not extend the session, so an
// unattended page is eventually logged out and then shows a notice instead of its data.
const refreshInterval = 5000
let lastSuccess = Date.now(), lastRequest = lastSuccess, userActive = false, refreshing = false
for (const kind of ['pointermove', 'pointerdown', 'keydown', 'wheel']) addEventListener(kind, () => { userActive = true }, { passive: true })

const showStaleNotice = (loggedOut, reason = '') => {
  const since = new Date(lastSuccess), { dataset } = $('#late')
  const text = `${loggedOut ? dataset.out : dataset.late} ${padTwoDigits(since.getHours())}:${padTwoDigits(since.getMinutes())}. ${reason}`
  if ($('#late span').textContent !== text) $('#late span').textContent = document.title = text
  $('#late a').hidden = !loggedOut
  if (loggedOut) $('main').replaceChildren()
  $('#late').hidden = false
  root.classList.add('late')
}
const refresh = async () => {
  refreshing = true
  lastRequest = Date.now()
  try {
    const headers = { 'X-Refresh': userActive ? 'used' : 'idle' }
    userActive = false
    const response = await fetch(location.href, { headers, redirect: 'manual', signal: AbortSignal.timeout(2 * refreshInterval) })
    if (response.type === 'opaqueredirect') return showStaleNotice(true)
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const now = page.querySelector('main[data-live]')
    if (!now) return showStaleNotice(false, page.querySelector('h1')?.textContent)
    localizeTimes(page)
    const anchor = scrollY > 0 && document.elementFromPoint(innerWidth / 2, innerHeight / 2)
    const anchorTop = anchor && anchor.getBoundingClientRect().top
    patchDOM($('main'), now)
    if (anchor?.isConnected) scrollBy(0, anchor.getBoundingClientRect().top - anchorTop)
    patchDOM($('footer p'), page.querySelector('footer p'))
    document.title = page.title
    lastSuccess = Date.now()
    $('#late').hidden = true
    root.classList.remove('late')
  } catch { /* retried at the next interval */ } finally { refreshing = false }
}
const refreshIfDue = () => {
  if (!$('main[data-live]') || document.hidden) return
  if (Date.now() - lastSuccess > 3 * refreshInterval && !root.classList.contains('late')) showStaleNotice(false)
  if (!refreshing && Date.now() - lastRequest >= refreshInterval) refresh()
}

initPage()
setInterval(refreshIfDue, 1000)
document.addEventListener('visibilitychange', refreshIfDue)

// In full screen, switch to the wall display layout and keep the screen awake.
const fullscreen = matchMedia('(display-mode: fullscreen)')
const updateWallMode = () => {
  const on = fullscreen.matches || Boolean(document.fullscreenElement)
  if (root.classList.toggle('wall', on && innerWidth >= 1000)) scrollTo(0, 0)
  if (on && !document.hidden) navigator.wakeLock?.request('screen').catch(() => {})
}
fullscreen.onchange = document.onfullscreenchange = updateWallMode
document.addEventListener('visibilitychange', updateWallMode)
updateWallMode()
const button = $('[data-wall]')
if (button && $('main[data-level]') && document.fullscreenEnabled) {
  button.hidden = false
  button.onclick = () => root.requestFullscreen()
}

const copy = $('[data-copy]')
if (copy && navigator.clipboard) {
  copy.hidden = false
  copy.onclick = async () => { await navigator.clipboard.writeText(copy.dataset.copy); copy.textContent = copy.dataset.copied }
}
