package convert

// These texts tell the user what to put in place of the words in capitals that a screen prints.

const legendOfFunctions = `For FUNCTION, put what the line says, or none to leave such lines out:
  requests   read, write, delete, cas, transfer
  counters   read, increment, decrement; add --returns increment=new if the line has the new total, and the same for decrement
             (if all are opened with the same value, use none for that line, and add --initial VALUE)
  messages   send; poll for the one line that counts as the delivery; drain if the queue is empty
  locks      acquired, renewed, works (as the holder), released
  elections  leads, follows, resigns, works; poll if a script asked a node who leads
A write or a send that timed out or failed keeps its function, since it may have happened.`

const legendOfRoles = `  requests   key, value, output (the result), input (an amount), expected, process, node, duration, outcome, error
  messages   key (the topic or partition), value (the message), version (the offset), group, process
  locks      node (the holder), key (the lock), token, lease
  elections  node, epoch, leader (whom a polled node named)`

const legendOfParts = `For NAME, put what the part is. Add the unit of a plain number, as in ttl_ms. Other names are ignored:
  requests   client, key, value, expected, duration, status, node
  messages   client, topic, partition, offset, value, group
  locks      instance, lock, token, ttl
  elections  instance, term, leader (whom a polled instance named)
  any log    time, if the part is the time of the line; op, if it says what happened`
