// This script adds to the editor of a draft: connecting by dragging, the search for node types, and keyboard shortcuts.

// addNodeAt opens the list of node types for a node that follows the outcome of a handle.
function addNodeAt ({ dataset: { from, outcome } }) {
  const url = new URL($('#add-node').href)
  for (const [name, value] of Object.entries(from ? { add: 'outcome', node: from, outcome } : { add: 'start' })) url.searchParams.set(name, value)
  openInPlace(url.href)
}

function connect ({ dataset: { from, outcome } }, to) {
  const form = $('#connect')
  for (const [name, value] of Object.entries({ from, outcome, to })) form.elements[name].value = value
  submitInPlace(form)
}

// scrollNearEdge scrolls the diagram while the pointer is close to its border, so that any node can be reached.
function scrollNearEdge ({ clientX, clientY }) {
  const margin = 32, step = 12, { left, right, top, bottom } = canvas.getBoundingClientRect()
  const toStep = (at, start, end) => at < start + margin ? -step : at > end - margin ? step : 0
  canvas.scrollBy(toStep(clientX, left, right), toStep(clientY, top, bottom))
}

// dragConnection draws a line from a handle to the pointer. Dropping it on a node or on an end of the journey connects
// the handle's outcome. Dropping it elsewhere in the diagram, or a click, adds a node there.
function dragConnection (start) {
  const handle = start.target, svg = canvas.firstElementChild, done = new AbortController()
  const line = svg.appendChild(document.createElementNS(svg.namespaceURI, 'path'))
  const toDiagram = ({ clientX, clientY }) => new DOMPoint(clientX, clientY).matrixTransform(svg.getScreenCTM().inverse())
  const from = toDiagram(centerOf(handle))
  let pointer = null, hovered = null, target = null
  line.classList.add('rubber-band')

  const draw = () => {
    if (done.signal.aborted) return
    hovered = document.elementFromPoint(pointer.clientX, pointer.clientY)
    target?.classList.remove('drop-target')
    target = hovered === handle ? null : hovered?.closest('.node, [data-target]')
    target?.classList.add('drop-target')
    if (!target?.dataset.target) scrollNearEdge(pointer)
    const to = toDiagram(pointer), middle = (from.x + to.x) / 2
    line.setAttribute('d', `M${from.x} ${from.y}C${middle} ${from.y} ${middle} ${to.y} ${to.x} ${to.y}`)
  }
  const timer = setInterval(() => pointer && draw(), 16)
  const finish = () => {
    done.abort()
    clearInterval(timer)
    line.remove()
    target?.classList.remove('drop-target')
    $('.ends').hidden = true
  }
  const listen = (type, listener) => addEventListener(type, listener, { signal: done.signal, capture: true })
  listen('pointermove', (event) => {
    if (!pointer && Math.hypot(event.clientX - start.clientX, event.clientY - start.clientY) < dragThreshold) return
    pointer = event
    $('.ends').hidden = false
    draw()
  })
  listen('pointerup', () => {
    finish()
    if (target) connect(handle, target.dataset.target ?? target.querySelector('a').id.replace('node-', ''))
    else if (!pointer || canvas.contains(hovered)) addNodeAt(handle)
  })
  listen('pointercancel', finish)
  listen('keydown', (event) => {
    if (event.key !== 'Escape') return
    event.stopPropagation()
    finish()
  })
}

// filterTypes shows the node types whose title contains all words of the search or, if there are none, those whose
// description does.
function filterTypes (search) {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean), buttons = [...document.querySelectorAll('.catalog button')]
  const findMatches = (readText) => buttons.filter((button) => words.every((word) => readText(button).toLowerCase().includes(word)))
  const byTitle = findMatches((button) => button.firstChild.textContent)
  const matches = byTitle.length > 0 ? byTitle : findMatches((button) => `${button.value} ${button.textContent}`)
  const best = matches.toSorted((a, b) => a.firstChild.textContent.length - b.firstChild.textContent.length)[0]
  for (const button of buttons) {
    button.hidden = !matches.includes(button)
    button.classList.toggle('best', words.length > 0 && button === best)
  }
  for (const section of document.querySelectorAll('.catalog section')) section.hidden = !section.querySelector('button:not([hidden])')
  $('.catalog [role=status]').textContent = words.length === 0 ? '' : best ? `Press Enter to add ${best.firstChild.textContent}.` : 'No node type matches.'
}

// enableTypeSearch shows the search field of the list of node types, if the side panel has that list.
function enableTypeSearch () {
  const field = $('#type-search')
  if (!field) return
  field.parentElement.hidden = false
  field.addEventListener('input', () => filterTypes(field.value))
  field.addEventListener('keydown', ({ key }) => { if (key === 'Enter') $('.catalog .best')?.click() })
}

// findShortcut returns the control that a key press stands for. Plain keys apply only while the focus is in the diagram
// or the side panel.
function findShortcut (event) {
  const key = event.key.toLowerCase()
  if (event.target.matches('input:not([type=checkbox]), textarea')) return null
  if (event.ctrlKey || event.metaKey) return key === 'y' || (key === 'z' && event.shiftKey) ? $('#redo') : key === 'z' && $('#undo')
  if (!isShortcut(event) || !event.target.closest('.workspace')) return null
  const focusedNode = event.target.closest('.node')
  if (key === 'delete') return (!focusedNode || focusedNode.matches('.selected')) && $('#remove-node')
  return key === 'a' && $('#add-node')
}

if ($('.workspace.editing')) {
  // Screen readers announce each step, because the diagram changes silently.
  const status = $('.workspace').appendChild(Object.assign(document.createElement('p'), { className: 'unseen', role: 'status' }))
  let lastRevision = $('#connect').elements.rev.value
  addEventListener('diagramchange', () => {
    const revision = $('#connect').elements.rev.value
    if (revision !== lastRevision) status.textContent = `The draft was saved. Latest step: ${$('#undo').dataset.step ?? 'none'}.`
    lastRevision = revision
    enableTypeSearch()
  })
  enableTypeSearch()
  canvas.addEventListener('pointerdown', (event) => {
    if (event.button !== 0 || !event.target.matches('.handle')) return
    event.preventDefault()
    canvas.focus({ preventScroll: true }) // so that Ctrl+Z undoes the connection, and not what was typed
    dragConnection(event)
  })
  addEventListener('keydown', (event) => {
    const control = findShortcut(event)
    if (!control) return
    event.preventDefault()
    control.click()
  })
}
