package main

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"
)

// serve answers the kernel's requests for a file system that is a single file; see fuse(4).
// A request has a header of 40 bytes, with the opcode at 4 and the id at 8. An answer has one of 16: length, error and id.
func (v *volume) serve(fuse int) {
	const getattr, open, read, write, statfs, release, fsync, initialize, interrupt = 3, 14, 15, 16, 17, 18, 20, 26, 36
	e := binary.NativeEndian
	in, out := make([]byte, ioBytesMax+8192), make([]byte, 2*ioBytesMax)
	for {
		if _, err := unix.Read(fuse, in); err == unix.ENODEV || err == unix.ECONNABORTED {
			return
		} else if err != nil {
			continue
		}
		clear(out[:128])
		offset, size := int64(e.Uint64(in[48:])), int(e.Uint32(in[56:]))
		body, length, failure := out[16:], 0, int32(0)
		switch e.Uint32(in[4:]) {
		case initialize: // Version 7.31, with asynchronous direct I/O and large requests.
			for i, word := range []uint32{7, 31, 0, 1 | 1<<5 | 1<<15 | 1<<22, 128<<16 | 128, ioBytesMax, 1, 128} {
				e.PutUint32(body[4*i:], word)
			}
			length = 64
		case getattr: // Seconds of validity, inode and size; then mode and links.
			for i, word := range []uint64{1e6, 0, 1, uint64(v.bytes)} {
				e.PutUint64(body[8*i:], word)
			}
			e.PutUint32(body[76:], unix.S_IFREG|0o600)
			e.PutUint32(body[80:], 1)
			length = 104
		case open:
			e.PutUint32(body[8:], 1|1<<6) // No cache, and parallel writes.
			length = 16
		case read:
			due := v.book(size, &v.reads, &v.readBytes)
			length, _ = v.blocks.ReadAt(body[:size], offset)
			sleepUntil(due)
		case write:
			due := v.book(size, &v.writes, &v.writtenBytes)
			written, _ := v.blocks.WriteAt(in[80:80+size], offset)
			e.PutUint32(body, uint32(written))
			length = 8
			sleepUntil(due)
		case fsync:
			v.flushes.Add(1)
			sleepUntil(time.Now().Add(seconds(v.model.Load().flushMs / 1e3)))
		case statfs:
			length = 80
		case release:
		case interrupt:
			continue
		default:
			failure = -int32(unix.ENOSYS)
		}
		e.PutUint32(out, uint32(16+length))
		e.PutUint32(out[4:], uint32(failure))
		copy(out[8:16], in[8:16])
		unix.Write(fuse, out[:16+length])
	}
}
