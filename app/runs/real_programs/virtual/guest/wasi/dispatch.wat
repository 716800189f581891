;; Forwards the frequent WASI calls through a table. The program imports these functions before its memory exists, so
;; they first lead to the host. fast_calls.wat, which needs that memory, then replaces the table's entries.
(module
  (type $clock_call (func (param i32 i64 i32) (result i32)))
  (type $stream_call (func (param i32 i32 i32 i32) (result i32)))
  (import "host" "clock_time_get" (func $clock_time_get (type $clock_call)))
  (import "host" "fd_read" (func $fd_read (type $stream_call)))
  (import "host" "fd_write" (func $fd_write (type $stream_call)))
  (import "host" "poll_oneoff" (func $poll_oneoff (type $stream_call)))
  (table (export "calls") funcref (elem $clock_time_get $fd_read $fd_write $poll_oneoff))
  (memory (export "state") 4 4)

  (func (export "clock_time_get") (type $clock_call)
    (call_indirect (type $clock_call) (local.get 0) (local.get 1) (local.get 2) (i32.const 0)))
  (func (export "fd_read") (type $stream_call)
    (call_indirect (type $stream_call) (local.get 0) (local.get 1) (local.get 2) (local.get 3) (i32.const 1)))
  (func (export "fd_write") (type $stream_call)
    (call_indirect (type $stream_call) (local.get 0) (local.get 1) (local.get 2) (local.get 3) (i32.const 2)))
  (func (export "poll_oneoff") (type $stream_call)
    (call_indirect (type $stream_call) (local.get 0) (local.get 1) (local.get 2) (local.get 3) (i32.const 3))))
