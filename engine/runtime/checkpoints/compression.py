"""Zstandard compression against an optional `base`: similar data, which decompression needs too.

The libraries are imported late, because most runs do not need them. zstandard has no build for browsers, where Python
is recent enough to have a module of its own.
"""

from __future__ import annotations

import sys

LEVEL = 3  # higher levels take three times as long and save a few percent
MIN_WINDOW_BITS = 21  # the default of this level
MAX_WINDOW_BITS = 27  # a decompressor refuses larger windows by default

if sys.platform == "emscripten":

    def compress(data: bytes, base: bytes | None) -> bytes:
        """Return `data` as a Zstandard frame."""
        from compression import zstd

        return zstd.compress(data, LEVEL, zstd_dict=zstd.ZstdDict(base, is_raw=True).as_prefix if base else None)

    def decompress(frame: bytes, base: bytes | None) -> bytes:
        """Return the data of a frame that was compressed with the same `base`."""
        from compression import zstd

        return zstd.decompress(frame, zstd.ZstdDict(base, is_raw=True).as_prefix if base else None)

else:

    def compress(data: bytes, base: bytes | None) -> bytes:
        """Return `data` as a Zstandard frame."""
        from zstandard import DICT_TYPE_RAWCONTENT, ZstdCompressionDict, ZstdCompressionParameters, ZstdCompressor

        if base:
            # By default, this level indexes only the last megabyte of `base`: eight bytes for each hash table entry.
            bits = min(max((len(base) + len(data)).bit_length(), MIN_WINDOW_BITS), MAX_WINDOW_BITS)
            compressor = ZstdCompressor(
                dict_data=ZstdCompressionDict(base, DICT_TYPE_RAWCONTENT),
                compression_params=ZstdCompressionParameters.from_level(LEVEL, window_log=bits, hash_log=bits - 4),
            )
        else:
            compressor = ZstdCompressor(LEVEL)
        output = compressor.compress(data)
        return bytes(memoryview(output))  # a copy, because `output` keeps a buffer as large as the uncompressed data

    def decompress(frame: bytes, base: bytes | None) -> bytes:
        """Return the data of a frame that was compressed with the same `base`."""
        from zstandard import DICT_TYPE_RAWCONTENT, ZstdCompressionDict, ZstdDecompressor

        return ZstdDecompressor(ZstdCompressionDict(base, DICT_TYPE_RAWCONTENT) if base else None).decompress(frame)
