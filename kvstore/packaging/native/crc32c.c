/* CRC-32C with the instruction of SSE 4.2, for the native executable (see HardwareCrc32c.java). */
#include <nmmintrin.h>
#include <stdint.h>
#include <string.h>

/* Continues a checksum. The caller inverts it before the first byte and after the last one. */
uint32_t balsa_crc32c(uint32_t crc, const unsigned char *bytes, int count) {
  for (; count >= 8; bytes += 8, count -= 8) {
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    crc = (uint32_t)_mm_crc32_u64(crc, word);
  }
  for (; count > 0; bytes++, count--) {
    crc = _mm_crc32_u8(crc, *bytes);
  }
  return crc;
}
