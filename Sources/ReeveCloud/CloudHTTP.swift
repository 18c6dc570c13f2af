import AsyncHTTPClient
import CExpat
