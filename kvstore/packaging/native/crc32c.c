/* CRC-32C for the native executable (see HardwareCrc32c.java). Uses the instruction of SSE 4.2 if the processor has it. */
#include <nmmintrin.h>
#include <stdint.h>
#include <string.h>

#define POLYNOMIAL 0x82F63B78u /* Castagnoli, in reversed bit order */

static uint32_t table[256];
static int has_instruction;

__attribute__((constructor)) static void initialize(void) {
  __builtin_cpu_init();
  has_instruction = __builtin_cpu_supports("sse4.2");
  for (uint32_t byte = 0; byte < 256; byte++) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; bit++) {
      crc = (crc >> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
    }
    table[byte] = crc;
  }
}

static uint32_t with_table(uint32_t crc, const unsigned char *bytes, int count) {
  for (; count > 0; bytes++, count--) {
    crc = (crc >> 8) ^ table[(crc ^ *bytes) & 0xFF];
  }
  return crc;
}

__attribute__((target("sse4.2"))) static uint32_t with_instruction(uint32_t crc, const unsigned char *bytes, int count) {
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

/* Continues a checksum. The caller inverts it before the first byte and after the last one. */
uint32_t balsa_crc32c(uint32_t crc, const unsigned char *bytes, int count) {
  return has_instruction ? with_instruction(crc, bytes, count) : with_table(crc, bytes, count);
}
