;; Answers the usual cases of the frequent WASI calls, with the same results as system.py and files.py.
;; Each function leaves its block $unusual, before it has changed anything, to pass any other case to the host.
(module
  (import "host" "clock_time_get" (func $host_clock_time_get (param i32 i64 i32) (result i32)))
  (import "host" "fd_read" (func $host_fd_read (param i32 i32 i32 i32) (result i32)))
  (import "host" "fd_write" (func $host_fd_write (param i32 i32 i32 i32) (result i32)))
  (import "host" "poll_oneoff" (func $host_poll_oneoff (param i32 i32 i32 i32) (result i32)))
  (import "host" "wait" (func $wait (param $deadline i64)))
  (import "program" "memory" (memory $program 0))
  (import "dispatch" "state" (memory $state 4))
  (import "dispatch" "calls" (table 4 funcref))
  (elem (i32.const 0) $clock_time_get $fd_read $fd_write $poll_oneoff)

  ;; Addresses in $state, in the order of _STATE in fast_calls.py. Page 1 + N is the buffer of the descriptor N.
  (global $now i32 (i32.const 0))
  (global $polls i32 (i32.const 8))
  (global $positions i32 (i32.const 16)) ;; the bytes read or written, for each of the three descriptors
  (global $input_size i32 (i32.const 28))
  (global $wall_offset i32 (i32.const 32))
  (global $next_nap i32 (i32.const 40))
  (global $is_nonblocking i32 (i32.const 48))
  (global $is_redirected i32 (i32.const 52))

  (global $PAGE i32 (i32.const 65536))
  (global $EAGAIN i32 (i32.const 6))
  (global $READING_TIME i64 (i64.const 250))
  (global $NEVER i64 (i64.const 0x4000000000000000))
  (global $NO_DEADLINE i64 (i64.const -1))

  ;; Returns 1 if this poll needs a nap. Otherwise, it counts the poll.
  (func $needs_nap (result i32)
    (local $count i64)
    (local.set $count (i64.add (i64.load $state (global.get $polls)) (i64.const 1)))
    (if (i64.ge_u (local.get $count) (i64.load $state (global.get $next_nap))) (then (return (i32.const 1))))
    (i64.store $state (global.get $polls) (local.get $count))
    (i32.const 0))

  (func $unread (result i32)
    (i32.sub (i32.load $state (global.get $input_size)) (i32.load $state (global.get $positions))))

  (func $clock_time_get (param $clock i32) (param $precision i64) (param $result i32) (result i32)
    (local $time i64) (local $reading i64)
    (block $unusual
      (br_if $unusual (i32.gt_u (local.get $clock) (i32.const 1))) ;; 0 is the wall clock, and 1 the monotonic one
      (local.set $time (i64.add (i64.load $state (global.get $now)) (global.get $READING_TIME)))
      (local.set $reading
        (i64.add (local.get $time)
          (select (i64.const 0) (i64.load $state (global.get $wall_offset)) (local.get $clock))))
      (br_if $unusual (i64.lt_s (local.get $reading) (i64.const 0)))
      (br_if $unusual (call $needs_nap))
      (i64.store $state (global.get $now) (local.get $time))
      (i64.store $program (local.get $result) (local.get $reading))
      (return (i32.const 0)))
    (call $host_clock_time_get (local.get $clock) (local.get $precision) (local.get $result)))

  (func $fd_read (param $fd i32) (param $buffers i32) (param $count i32) (param $result i32) (result i32)
    (local $size i32) (local $position i32)
    (block $unusual
      (br_if $unusual (i32.load $state (global.get $is_redirected)))
      (br_if $unusual (i32.or (local.get $fd) (i32.ne (local.get $count) (i32.const 1))))
      (local.set $size (i32.load $program offset=4 (local.get $buffers)))
      (br_if $unusual (i32.eqz (local.get $size)))
      (br_if $unusual (i32.gt_u (i32.load $state (global.get $input_size)) (global.get $PAGE)))
      (if (i32.eqz (call $unread))
        (then
          (br_if $unusual (i32.eqz (i32.load $state (global.get $is_nonblocking))))
          (br_if $unusual (call $needs_nap))
          (return (global.get $EAGAIN))))
      (if (i32.gt_u (local.get $size) (call $unread)) (then (local.set $size (call $unread))))
      (local.set $position (i32.load $state (global.get $positions)))
      (memory.copy $program $state
        (i32.load $program (local.get $buffers)) (i32.add (global.get $PAGE) (local.get $position)) (local.get $size))
      (i32.store $state (global.get $positions) (i32.add (local.get $position) (local.get $size)))
      (i32.store $program (local.get $result) (local.get $size))
      (return (i32.const 0)))
    (call $host_fd_read (local.get $fd) (local.get $buffers) (local.get $count) (local.get $result)))

  (func $fd_write (param $fd i32) (param $buffers i32) (param $count i32) (param $result i32) (result i32)
    (local $size i32) (local $field i32) (local $position i32)
    (block $unusual
      (br_if $unusual (i32.load $state (global.get $is_redirected)))
      (br_if $unusual (i32.or (i32.eqz (local.get $fd)) (i32.gt_u (local.get $fd) (i32.const 2))))
      (br_if $unusual (i32.ne (local.get $count) (i32.const 1)))
      (local.set $size (i32.load $program offset=4 (local.get $buffers)))
      (local.set $field (i32.add (global.get $positions) (i32.mul (local.get $fd) (i32.const 4))))
      (local.set $position (i32.load $state (local.get $field)))
      (br_if $unusual (i32.gt_u (local.get $size) (i32.sub (global.get $PAGE) (local.get $position))))
      (memory.copy $state $program
        (i32.add (i32.mul (i32.add (local.get $fd) (i32.const 1)) (global.get $PAGE)) (local.get $position))
        (i32.load $program (local.get $buffers))
        (local.get $size))
      (i32.store $state (local.get $field) (i32.add (local.get $position) (local.get $size)))
      (i32.store $program (local.get $result) (local.get $size))
      (return (i32.const 0)))
    (call $host_fd_write (local.get $fd) (local.get $buffers) (local.get $count) (local.get $result)))

  ;; Handles Go's two forms: a wait for standard input, with or without a relative timeout before it.
  ;; The offsets are those of _SUBSCRIPTION and _EVENT in system.py.
  (func $poll_oneoff (param $first i32) (param $events i32) (param $count i32) (param $result i32) (result i32)
    (local $last i32) (local $deadline i64) (local $ready i32)
    (block $unusual
      (br_if $unusual (i32.load $state (global.get $is_redirected)))
      (br_if $unusual (i32.or (i32.eqz (local.get $count)) (i32.gt_u (local.get $count) (i32.const 2))))
      (local.set $last (local.get $first))
      (local.set $deadline (global.get $NO_DEADLINE))
      (if (i32.eq (local.get $count) (i32.const 2))
        (then
          (br_if $unusual (i32.load8_u $program offset=8 (local.get $first))) ;; not a clock
          (br_if $unusual (i32.load16_u $program offset=40 (local.get $first))) ;; an absolute time
          (br_if $unusual (i64.ge_u (i64.load $program offset=24 (local.get $first)) (global.get $NEVER)))
          (local.set $deadline
            (i64.add (i64.load $state (global.get $now)) (i64.load $program offset=24 (local.get $first))))
          (local.set $last (i32.add (local.get $first) (i32.const 48)))))
      (br_if $unusual (i32.ne (i32.load8_u $program offset=8 (local.get $last)) (i32.const 1))) ;; not a read
      (br_if $unusual (i32.load $program offset=16 (local.get $last))) ;; not standard input
      (br_if $unusual (call $needs_nap))
      (loop $check
        (if (i64.le_u (local.get $deadline) (i64.load $state (global.get $now)))
          (then (local.set $ready (call $add_event (local.get $events) (local.get $ready) (local.get $first)))))
        (if (call $unread)
          (then (local.set $ready (call $add_event (local.get $events) (local.get $ready) (local.get $last)))))
        (if (i32.eqz (local.get $ready))
          (then (call $wait (local.get $deadline)) (br $check))))
      (i32.store $program (local.get $result) (local.get $ready))
      (return (i32.const 0)))
    (call $host_poll_oneoff (local.get $first) (local.get $events) (local.get $count) (local.get $result)))

  ;; Appends the event for $subscription to the $count $events, and returns their new number.
  (func $add_event (param $events i32) (param $count i32) (param $subscription i32) (result i32)
    (local $event i32) (local $kind i64)
    (local.set $event (i32.add (local.get $events) (i32.mul (local.get $count) (i32.const 32))))
    (local.set $kind (i64.load8_u $program offset=8 (local.get $subscription)))
    (i64.store $program (local.get $event) (i64.load $program (local.get $subscription))) ;; user data
    (i64.store $program offset=8 (local.get $event) (i64.shl (local.get $kind) (i64.const 16))) ;; error and kind
    (i64.store $program offset=16 (local.get $event) (local.get $kind)) ;; one byte for a read, and none for a clock
    (i64.store $program offset=24 (local.get $event) (i64.const 0))
    (i32.add (local.get $count) (i32.const 1))))
