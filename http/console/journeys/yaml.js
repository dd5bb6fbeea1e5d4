// The YAML view: line numbers that follow the text, links to lines, and applying without leaving the page. The
// text therefore stays if the server is unreachable or the session has expired.
if ($('.yaml')) {
  const form = () => $('.yaml'), source = () => $('.yaml-source textarea')
  let isSending = false
  const isUnapplied = () => !!form() && ('unapplied' in form().dataset || source().value !== source().defaultValue)
  const showState = (text) => { if ($('#yaml-state')) $('#yaml-state').textContent = text }
  const showShortcut = () => $('.yaml [data-with-script]')?.removeAttribute('hidden')

  const numberLines = () => {
    const numbers = $('.yaml-lines'), count = source().value.split('\n').length
    for (let n = numbers.childElementCount; n > count; n--) numbers.lastElementChild.remove()
    for (let n = numbers.childElementCount + 1; n <= count; n++) numbers.appendChild(document.createElement('span')).textContent = n
    source().scrollTop = 0
  }

  const moveToLine = (line) => {
    const lines = source().value.split('\n'), before = lines.slice(0, line - 1)
    const start = before.reduce((sum, text) => sum + text.length + 1, 0) + Math.max(lines[before.length]?.search(/\S/) ?? 0, 0)
    source().focus({ preventScroll: true })
    source().setSelectionRange(start, start)
    $('.yaml-lines').children[line - 1]?.scrollIntoView({ block: 'center' })
  }

  // showResponse shows the page that the server has returned for the text sent. It keeps what was typed since.
  const showResponse = (page, sent, isApplied) => {
    const area = source(), { value, selectionStart, selectionEnd } = area, top = $('.yaml-source').scrollTop
    const focused = document.activeElement === area ? area : document.activeElement.id
    const returned = page.querySelector('.yaml-source textarea'), text = returned.defaultValue
    page.querySelector('main > .note.good')?.remove() // showState confirms instead, so that the text does not move
    $('main').replaceChildren(...page.querySelector('main').childNodes)
    returned.replaceWith(area)
    area.defaultValue = text
    if (value === sent && value !== text) area.value = text
    area.setSelectionRange(selectionStart, selectionEnd)
    numberLines()
    showShortcut()
    $('.yaml-source').scrollTop = top
    ;(focused === area ? area : document.getElementById(focused))?.focus({ preventScroll: true })
    showState(isApplied && value === sent ? 'Applied to the draft' : 'Not applied')
  }

  const applyText = async () => {
    if (isSending) return
    isSending = true
    showState('Applying…')
    try {
      const sent = source().value
      const response = await fetch(form().getAttribute('action'), { method: 'POST', body: new URLSearchParams(new FormData(form())) })
      const page = new DOMParser().parseFromString(await response.text(), 'text/html')
      if (page.querySelector('.yaml')) return showResponse(page, sent, response.ok)
      const reason = response.status === 401 ? 'You were signed out. Sign in in another tab, and apply again.' : page.querySelector('main [role=alert], main .empty p')?.textContent
      showState(`Not applied. ${reason ?? 'Try again in a moment.'}`)
    } catch {
      showState('The server did not respond. Try again in a moment.')
    } finally { isSending = false }
  }

  showShortcut()
  numberLines() // the browser may have restored another text
  addEventListener('input', ({ target }) => {
    if (target !== source()) return
    numberLines()
    showState(isUnapplied() ? 'Not applied' : '')
  })
  addEventListener('click', (event) => {
    if (!event.target.matches('.yaml [data-line]')) return
    event.preventDefault()
    moveToLine(Number(event.target.dataset.line))
  })
  addEventListener('submit', (event) => {
    if (event.target !== form()) return
    event.preventDefault()
    applyText()
  }, { capture: true })
  addEventListener('keydown', (event) => {
    if (!(event.ctrlKey || event.metaKey) || event.altKey || !['Enter', 's'].includes(event.key) || !$('#apply-yaml')) return
    event.preventDefault()
    applyText()
  })
  addEventListener('beforeunload', (event) => { if (isUnapplied()) event.preventDefault() })
}
